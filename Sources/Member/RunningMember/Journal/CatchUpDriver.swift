import Journal
import Net
import Raft
import Recovery

/// What arrives at the catch-up thread.
package enum CatchUpInput: Sendable {
    case read(LogRead)
    case stop
}

/// Gives the `CatchUpWorker` its mailbox, and delivers its outbox.
package struct CatchUpDriver {
    /// An open segment keeps its disk space when it is removed, so it is closed after this idle time.
    private static let idleTimeout = Duration.seconds(5)

    private var worker: CatchUpWorker
    private let switchboard: Switchboard

    /// All segments of the WAL have `metadata`.
    package init(_ metadata: LogMetadata, _ links: MemberLinks) {
        worker = CatchUpWorker(
            directory: links.volume.directory.wal, metadata: metadata, disk: links.volume.disk,
            logger: links.logger)
        switchboard = links.switchboard
    }

    /// `wasIdle` says that the thread has slept for a long time. Returns false once `stop` has arrived.
    @discardableResult
    package mutating func turn(wasIdle: Bool) -> Bool {
        if wasIdle { worker.closeSegments() }
        var (outbox, batch) = (Outbox(), [CatchUpInput]())
        switchboard.catchUp.drain(into: &batch)
        for input in batch {
            guard case .read(let request) = input else { return false }
            worker.take(request, into: &outbox)
            switchboard.deliver(&outbox)
        }
        return true
    }

    /// The catch-up thread.
    package mutating func run() {
        let bell = switchboard.catchUpBell
        while turn(wasIdle: !bell.wait(timeout: worker.hasOpenSegments ? Self.idleTimeout : nil)) {}
    }
}
