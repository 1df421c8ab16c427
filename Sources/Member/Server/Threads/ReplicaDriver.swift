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
        switchboard.deliver(&outbox)
    }

    /// `tickLate` is nil unless a tick is due, and otherwise says for how long it has been.
    mutating func turn(tickLate: Duration?) {
        switchboard.replica.drain(into: &batch)
        switchboard.arrivedEntryBytes.store(0, ordering: .relaxed)
        let now = MonotonicTime.now()
        if let tickLate {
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
        switchboard.arrivedEntryBytes.store(0, ordering: .relaxed)
        turn(at: .now())
        deliver(outbox.letters)
        outbox.removeAll()
        return true
    }

    private mutating func turn(at now: MonotonicTime) {
        do throws(MemberFailure) { try worker.turn(batch, at: now, into: &outbox) } catch { fail(error) }
        batch.removeAll(keepingCapacity: true)
        if let due = worker.turnDue { switchboard.replicaAlarm.set(due) }
    }
}
