import Raft

extension Event {
    /// The place of the member whose process must run for this event; nil if there is none.
    ///
    /// While the process is paused, messages and requests wait in the kernel, and timers fire once it runs
    /// again.
    func target(in cluster: Cluster) -> Int? {
        switch self {
        case .tick(let boot), .ring(let boot, _), .wake(let boot, _), .written(let boot), .flush(let boot),
            .snapshotDrafted(let boot), .snapshotSent(let boot, _, _),
            .expire(let boot, _, _), .leave(let boot),
            .stop(let boot, _), .archive(let boot):
            boot.member
        case .message(let message): cluster.member(message.to)?.place
        case .snapshotArrives(let stream): cluster.member(stream.message.to)?.place
        case .worked(let boot, _): boot.member
        case .transfer, .carelessClientActs, .scriptedClientActs: nil
        case .callEnds, .clientActs, .clientLooks, .watcherActs, .torment, .chase, .operatorActs, .crash,
            .start, .damage, .leaderHangs, .leaderHung, .phase, .administratorActs:
            nil
        }
    }
}
