import Journal
import Net
import Store

/// Gives the `ApplyWorker` its mailbox and the time, and delivers its outbox.
package struct ApplyDriver: ~Copyable {
    private var worker: ApplyWorker
    private let switchboard: Switchboard
    private let observer: any ApplyObserver

    private var outbox = Outbox()
    /// When the last entries were applied.
    private var lastApplied = MonotonicTime(nanoseconds: 0)
    /// The inputs of the present turn. The array is kept so that its memory is reused.
    private var inputs: [ApplyInput] = []

    /// `snapshots` is where received snapshots are read.
    package init(
        _ machine: StateMachine, _ links: MemberLinks, snapshots: SnapshotDirectory,
        observer: any ApplyObserver
    ) {
        worker = ApplyWorker(
            links.settings, machine: machine, status: links.status, backlogs: links.backlogs,
            snapshots: snapshots, loaded: links.loadedSnapshot)
        (switchboard, self.observer) = (links.switchboard, observer)
    }

    /// Drains the mailbox, applies every input, then sends the answers.
    package mutating func turn() {
        switchboard.apply.drain(into: &inputs)
        _ = takeInputs(answering: nil)
    }

    /// A turn for the entries that were left (`GuestTurns`). The message for the given event loop is
    /// returned, not sent.
    mutating func turnAsGuest(answering loop: Int?) -> AppliedBatch {
        switchboard.apply.drainLeft(into: &inputs)
        return takeInputs(answering: loop)
    }

    private mutating func takeInputs(answering loop: Int?) -> AppliedBatch {
        defer { inputs.removeAll(keepingCapacity: true) }
        do throws(MemberFailure) { for input in inputs { try take(input) } } catch {
            switchboard.surroundings.fail(error)
            return AppliedBatch()
        }
        defer { switchboard.deliver(&outbox) }
        if let loop { return worker.endTurn(applied: lastApplied, answering: loop, into: &outbox) }
        worker.endTurn(applied: lastApplied, into: &outbox)
        return AppliedBatch()
    }

    private mutating func take(_ input: ApplyInput) throws(MemberFailure) {
        if case .restore(let metadata) = input { observer.willRestore(metadata) }
        worker.machine.isDatabaseCold = switchboard.surroundings.isDatabaseCold()
        let began = switchboard.surroundings.now()
        try worker.take(input, at: began, into: &outbox)
        switchboard.deliver(&outbox)
        switch input {
        case .committed(let entries, _):
            lastApplied = switchboard.surroundings.now()
            let time = lastApplied.nanoseconds - began.nanoseconds
            observer.applied(entries, worker.results, by: worker.machine, nanoseconds: time)
        case .restore(let metadata): observer.restored(metadata, in: switchboard.surroundings.now() - began)
        case .readable, .stop: break
        }
    }

    /// The apply thread. It makes a turn whenever its doorbell rings, and then waits while a backlog is at
    /// its bound, until `stop` arrives.
    package static func run(_ shared: SharedWorker<Self>, _ switchboard: Switchboard, _ backlogs: Backlogs) {
        var isStopping = false
        while !isStopping {
            switchboard.applyBell.wait()
            isStopping = shared.work { driver in
                driver.turn()
                return driver.worker.isStopping
            }
            while let pause = backlogs.pauseOfApply() {
                switchboard.flushBell.ring()
                Thread.pause(for: pause)
            }
        }
    }
}
