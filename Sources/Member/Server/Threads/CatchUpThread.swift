import MemberCore
import Net
import Raft

/// What arrives at the catch-up thread.
enum CatchUpInput: Sendable {
    case read(LogRead)
    case stop
}

/// The thread of the `CatchUpWorker`.
struct CatchUpThread {
    /// An open segment keeps its disk space when it is removed, so it is closed after this idle time.
    private static let idleTimeout = Duration.seconds(5)

    var worker: CatchUpWorker
    let switchboard: Switchboard

    /// Runs until `stop` arrives.
    mutating func run() {
        var outbox = Outbox()
        var batch: [CatchUpInput] = []
        while true {
            if !worker.hasOpenSegments {
                switchboard.catchUpBell.wait()
            } else if !switchboard.catchUpBell.wait(timeout: Self.idleTimeout) {
                worker.closeSegments()
            }
            switchboard.catchUp.drain(into: &batch)
            for input in batch {
                guard case .read(let request) = input else { return }
                worker.take(request, into: &outbox)
                switchboard.deliver(&outbox)
            }
            batch.removeAll(keepingCapacity: true)
        }
    }
}
