import MemberCore
import Net
import Replication
import Synchronization

/// Gives the `ReplicaWorker` its mailbox and the time, and delivers its outbox.
struct ReplicaDriver: ~Copyable {
    var worker: ReplicaWorker
    private let switchboard: Switchboard
    private let fail: FailureEnd
    private var outbox = Outbox()
    /// The inputs of the present turn. The array is kept so that its memory is reused.
    private var batch: [ReplicaInput] = []

    init(_ worker: consuming ReplicaWorker, switchboard: Switchboard, fail: FailureEnd) {
        self.worker = worker
        self.switchboard = switchboard
        self.fail = fail
    }

    mutating func begin() {
        do throws(MemberFailure) { try worker.begin(at: .now(), into: &outbox) } catch { fail(error) }
        deliverAndWrite()
    }

    /// `tickLate` is nil unless a tick is due, and otherwise says for how long it has been.
    mutating func turn(tickLate: Duration?) {
        switchboard.replica.drain(into: &batch)
        switchboard.arrivedEntryBytes.store(0, ordering: .relaxed)
        let now = Instant.now()
        if let tickLate {
            worker.tick(late: tickLate, at: now)
            // The guest that entries were left to may hang.
            switchboard.apply.announce()
        }
        turn(at: now)
        deliverAndWrite()
    }

    /// A turn for the inputs that were left (`GuestTurns`). Does nothing and returns false if it might wait
    /// for the disk.
    mutating func turnAsGuest(deliver: ([Letter]) -> Void) -> Bool {
        guard worker.hasJournal, !worker.isStopping else { return false }
        switchboard.replica.drainLeft(into: &batch)
        switchboard.arrivedEntryBytes.store(0, ordering: .relaxed)
        turn(at: .now())
        deliver(outbox.letters)
        outbox.removeAll()
        return true
    }

    private mutating func turn(at now: Instant) {
        do throws(MemberFailure) { try worker.turn(batch, at: now, into: &outbox) } catch { fail(error) }
        batch.removeAll(keepingCapacity: true)
        if let due = worker.turnDue { switchboard.replicaAlarm.set(due.monotonic) }
    }

    /// Returns false when the proposals have to go through the mailbox. Otherwise they are in the log.
    mutating func beginShortPath(_ proposals: [ProposedEntry], isMailWaiting: Bool) -> Bool {
        do throws(MemberFailure) {
            guard
                try worker.beginShortPath(proposals, isMailWaiting: isMailWaiting, at: .now(), into: &outbox)
            else { return false }
        } catch {
            fail(error)
        }
        deliverAndWrite()
        return true
    }

    mutating func endShortPath(isApplied: Bool) {
        worker.endShortPath(isApplied: isApplied, into: &outbox)
        switchboard.deliver(&outbox)
    }

    mutating func end() {
        do throws(MemberFailure) { try worker.end() } catch { fail(error) }
    }

    /// No letter waits for a write of the log that it does not depend on.
    private mutating func deliverAndWrite() {
        switchboard.deliver(&outbox)
        while worker.isWriteDue {
            let began = Instant.now()
            do throws(MemberFailure) {
                try worker.write()
                try worker.written(since: began, at: .now(), into: &outbox)
            } catch {
                fail(error)
            }
            switchboard.deliver(&outbox)
        }
    }
}
