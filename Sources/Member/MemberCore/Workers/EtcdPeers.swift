import Logging
import Raft
import Store

/// The other members that run etcd, and the entries that they get within a snapshot instead of by the log.
///
/// - An entry that would end the member (`EtcdRelease.canApply`). It may be older than the member's program.
/// - The beginning of the log, which a new member would replay. The cluster may have been without etcd then,
///   and have applied entries by other rules: with two learners, for example.
struct EtcdPeers {
    private var versions: [MemberID: ClusterVersion] = [:]
    /// The entry that was last logged as withheld from each member.
    private var logged: [MemberID: LogIndex] = [:]
    private let logger: Logger

    init(logger: Logger) { self.logger = logger }

    /// `version` is nil for a member that runs this server.
    mutating func met(_ id: MemberID, etcd version: ClusterVersion?) { versions[id] = version }

    func contains(_ id: MemberID) -> Bool { versions[id] != nil }

    /// Has to be called while the WAL stalls. A leader of etcd repeats an append that is not acknowledged for
    /// each response to a heartbeat, and sends a heartbeat for each read. Its own followers are silent then.
    func withholdHeartbeatResponses(from messages: inout [Message]) {
        messages.removeAll { if case .heartbeatResponse = $0.payload { contains($0.to) } else { false } }
    }

    /// Removes the appends that their receivers must not get, and returns the first entry that is the reason.
    /// Once the leader has forgotten that entry, Raft sends a snapshot.
    mutating func withhold(from messages: inout [Message]) -> LogIndex? {
        if versions.isEmpty { return nil }
        var first: LogIndex?
        messages.removeAll { message in
            guard case .append(let append) = message.payload, let version = versions[message.to],
                let index = append.entries.first(where: {
                    $0.index == LogIndex(1) || !EtcdRelease(version).canApply($0)
                })?.index
            else { return false }
            first = min(first ?? index, index)
            if logged.updateValue(index, forKey: message.to) != index {
                logger.info(
                    "a member of etcd gets a snapshot instead of entries that it may be unable to apply",
                    metadata: [
                        "remote-peer-id": "\(message.to.hex)", "remote-peer-version": "\(version.text)",
                        "index": .stringConvertible(index.rawValue),
                    ])
            }
            return true
        }
        return first
    }
}
