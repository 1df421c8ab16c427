import Net
import Raft
import Replication
import Store
import Synchronization
import Telemetry
import Transfer

/// Gives the `ReplicaWorker` its mailbox and the time, and delivers its outbox.
package struct ReplicaDriver: ~Copyable {
    package private(set) var worker: ReplicaWorker
    private let switchboard: Switchboard
    /// Without a mark, only a `Stalemate` or the vote of another member can tell of a loss.
    private let bumpMark: BumpMark
    private let startTerm: Term

    private var outbox = Outbox()
    /// The inputs of the present turn. The array is kept so that its memory is reused.
    private var batch: [ReplicaInput] = []

    init(_ replica: Replica, _ links: MemberLinks) {
        worker = ReplicaWorker(
            links.settings, replica: replica, lessor: links.store.lessor, status: links.status,
            pacer: links.backlogs.pacer, logger: links.logger,
            lateHeartbeats: links.metrics.proposals.heartbeatSendFailures, at: links.now)
        switchboard = links.switchboard
        (bumpMark, startTerm) = (links.bumpMark ?? BumpMark(.damage), replica.status.term)
    }

    /// Tells Raft how the next leader would go on if writes were lost.
    private mutating func prepareBump() {
        let bump = RevisionBump(
            bumpMark.cause, at: switchboard.surroundings.timeOfDay(), bumpedBefore: bumpMark.bumpedBefore)
        worker.replica.afterLoss = AfterLoss(term: bump.term(after: startTerm), entry: bump.entry)
    }

    mutating func begin() {
        prepareBump()
        do throws(MemberFailure) { try worker.begin(at: switchboard.surroundings.now(), into: &outbox) } catch
        {
            return switchboard.surroundings.fail(error)
        }
        switchboard.surroundings.witness?.turned(worker.replica, [], outbox.letters)
        switchboard.deliver(&outbox)
    }

    /// `tickLate` is nil unless a tick is due, and otherwise says for how long it has been.
    package mutating func turn(tickLate: Duration?) {
        switchboard.replica.drain(into: &batch)
        let now = switchboard.surroundings.now()
        if let tickLate {
            if worker.replica.status.leader == nil { prepareBump() }
            worker.tick(late: tickLate, at: now)
            // The guest that entries were left to may hang.
            switchboard.apply.announce()
        }
        turn(at: now)
        switchboard.deliver(&outbox)
    }

    /// A turn for the inputs that were left (`GuestTurns`). Does nothing and returns false once the member
    /// stops.
    mutating func turnAsGuest(deliver: ([Letter]) -> Void) -> Bool {
        guard !worker.isStopping else { return false }
        switchboard.replica.drainLeft(into: &batch)
        turn(at: switchboard.surroundings.now())
        deliver(outbox.letters)
        outbox.removeAll()
        return true
    }

    private mutating func turn(at now: MonotonicTime) {
        switchboard.arrivedEntryBytes.store(0, ordering: .relaxed)
        defer { batch.removeAll(keepingCapacity: true) }
        do throws(MemberFailure) { try worker.turn(batch, at: now, into: &outbox) } catch {
            outbox.removeAll()
            return switchboard.surroundings.fail(error)
        }
        switchboard.surroundings.witness?.turned(worker.replica, batch, outbox.letters)
        if let due = worker.turnDue { switchboard.replicaAlarm.set(due) }
    }

    /// The replica thread. It makes a turn whenever its doorbell rings and at every tick, until `stop`
    /// arrives.
    package static func run(_ shared: SharedWorker<Self>, bell: Doorbell, tickInterval: Duration) {
        var nextTick = MonotonicTime.now() + tickInterval
        var isStopping = false
        while !isStopping {
            let now = MonotonicTime.now()
            let late = now >= nextTick ? now - nextTick : nil
            if late != nil {
                // After a delay the thread makes one tick only: time in which it did not run must not cause
                // an election.
                nextTick = max(nextTick + tickInterval, now)
            } else {
                bell.wait(timeout: nextTick - now)
            }
            isStopping = shared.work { driver in
                driver.turn(tickLate: late)
                return driver.worker.isStopping
            }
        }
    }
}
