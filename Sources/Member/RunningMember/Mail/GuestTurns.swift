import Net
import Pacing
import Raft
import Replication
import Store
import Synchronization

/// Lets a thread that has a little work for another one do it itself, as a *guest*. At ordinary load a
/// wake-up costs more than the work.
///
/// | work | done by |
/// |---|---|
/// | a turn of the replica | the event loop, peers thread or journal thread that has its input |
/// | writing its messages to the sockets | the same thread, while the peers thread sleeps (`LoopLoan`) |
/// | applying a few entries of few keys | the event loop that waits for them, or the journal thread |
///
/// Invariants:
/// 1. All work goes through the mailboxes, which keep its order. What is left there without a ring is taken
///    by a guest, or announced to the owner.
/// 2. A guest never waits for a worker, and holds one at a time. When a worker is taken or the work is large,
///    its own thread does it, so that under heavy load the threads work side by side.
/// 3. No guest waits for a disk while it holds the replica or the peers' loop, and the peers thread applies
///    nothing, because an entry may read the database. So heartbeats wait for no disk.
/// 4. While the database is cold, only the apply thread applies entries that read records.
package final class GuestTurns: Sendable {
    package enum Guest {
        case loop, journal
        /// The peers thread, which sends the messages of its turn itself.
        case peers
    }

    package final class Workers: Sendable {
        package let replica: SharedWorker<ReplicaDriver>
        package let apply: SharedWorker<ApplyDriver>

        package init(replica: SharedWorker<ReplicaDriver>, apply: SharedWorker<ApplyDriver>) {
            (self.replica, self.apply) = (replica, apply)
        }
    }

    /// A guest handles batches of at most so many entries or messages, and writes at most so many bytes of
    /// entries to the sockets.
    private static let countMax = 16
    private static let bytesMax = 128 * 1024

    private let switchboard: Switchboard
    private let backlogs: Backlogs
    private let boot: RequestIDs.Boot
    /// Nil until the workers exist.
    package let workers = AtomicLazyReference<Workers>()

    package init(switchboard: Switchboard, backlogs: Backlogs, boot: RequestIDs.Boot) {
        self.switchboard = switchboard
        self.backlogs = backlogs
        self.boot = boot
    }

    package func connect(_ workers: Workers) { _ = self.workers.storeIfNil(workers) }

    /// Gives the replica an input, and makes its turn if that is possible. False when its mailbox is full.
    package func give(_ input: ReplicaInput, as guest: Guest) -> Bool {
        guard Self.isWithinGuestLimits(input) else { return switchboard.replica.push(input) }
        guard switchboard.replica.leave(input) else { return false }
        if switchboard.replica.hasLeft, !turnReplica(as: guest) { switchboard.replica.announce() }
        return true
    }

    /// Gives the replica a turn if its alarm is due. The peers thread has to call this at the end of each
    /// pass, and to wake at the time that it returns.
    package func keepAlarm(at now: MonotonicTime) -> MonotonicTime? {
        if let time = switchboard.replicaAlarm.time, time <= now {
            switchboard.replicaAlarm.clear()
            if !turnReplica(as: .peers) { switchboard.replicaBell.ring() }
        }
        return switchboard.replicaAlarm.time
    }

    /// Makes a turn of the replica. False when its own thread has to.
    private func turnReplica(as guest: Guest) -> Bool {
        if switchboard.surroundings.witness?.isReplicaTaken == true { return false }
        let isMade = workers.load()?.replica.workIfFree { $0.turnAsGuest { deliver($0, as: guest) } }
        guard isMade == true else { return false }
        if guest != .peers, switchboard.peers.hasLeft, !switchboard.peersLoan.borrow() {
            switchboard.peers.announce()
        }
        return true
    }

    /// Applies the entries that were left to a guest. The journal thread has to call this whenever it wakes
    /// and after `give`, and an event loop whenever it is rung; that gets its own answers as the result.
    @discardableResult
    package func applyLeft(for loop: Int? = nil) -> AppliedBatch? {
        guard switchboard.apply.hasLeft else { return nil }
        let isTaken = switchboard.surroundings.witness?.isApplyWorkerTaken == true
        let batch = isTaken ? nil : workers.load()?.apply.workIfFree { $0.turnAsGuest(answering: loop) }
        if batch == nil { switchboard.apply.announce() }
        return batch
    }

    private func deliver(_ letters: [Letter], as guest: Guest) {
        for letter in letters {
            switch letter {
            case .messages(let messages) where Self.isWithinGuestLimits(messages):
                if switchboard.peers.leave(.send(messages)) { continue }
            case .apply(.committed(let entries, let time)):
                guard let bell = applier(of: entries, beside: letters, guest),
                    switchboard.apply.leave(.committed(entries, at: time))
                else { break }
                // The journal thread is awake already, or is woken by its letter, which comes later.
                if bell !== switchboard.journalBell { bell.ring() }
                continue
            default: break
            }
            switchboard.deliver(letter)
        }
    }

    /// The doorbell of a thread that runs for these entries in any case and is free to apply them. Nil if
    /// they are for the apply thread.
    package func applier(of entries: [Entry], beside letters: [Letter], _ guest: Guest) -> Doorbell? {
        guard entries.count <= Self.countMax, backlogs.awaited == nil else { return nil }
        let isCold = switchboard.surroundings.isDatabaseCold()
        var (waiter, bytes): (Doorbell?, Int) = (nil, 0)
        for entry in entries {
            bytes += entry.data.count
            guard bytes <= Self.bytesMax, let id = entry.idIfFewKeys else { return nil }
            if isCold, entry.readsRecords { return nil }
            let loop = RequestIDs.loop(of: id)
            if boot.issued(id), loop < switchboard.loopBells.count { waiter = switchboard.loopBells[loop] }
        }
        if guest == .journal { return switchboard.journalBell }
        if let waiter { return waiter.isAsleep ? waiter : nil }
        let isWriting = letters.contains { if case .journal(.write) = $0 { true } else { false } }
        return isWriting && switchboard.journalBell.isAsleep ? switchboard.journalBell : nil
    }

    private static func isWithinGuestLimits(_ input: ReplicaInput) -> Bool {
        switch input {
        case .proposals(let entries): entries.count <= countMax
        case .messages(let messages): isWithinGuestLimits(messages)
        case .event(.persisted): true
        default: false
        }
    }

    private static func isWithinGuestLimits(_ messages: [Message]) -> Bool {
        var (count, bytes) = (0, 0)
        for message in messages {
            switch message.payload {
            case .append(let append):
                count += max(1, append.entries.count)
                for entry in append.entries.prefix(countMax) { bytes += entry.data.count }
            case .proposal(let data):
                count += data.count
                for each in data.prefix(countMax) { bytes += each.count }
            default: count += 1
            }
            if count > countMax || bytes > bytesMax { return false }
        }
        return true
    }
}
