import Logging
import Raft
import Store
import Time

/// The other members that run etcd, and the entries that they get within a snapshot instead of by the log.
///
/// - An entry that would end the member (`EtcdRelease.canApply`). It may be older than the member's program.
/// - The beginning of the log, which a new member would replay. The cluster may have been without etcd then,
///   and have applied entries by other rules: with two learners, for example.
struct EtcdPeers {
    private var versions: [MemberID: ClusterVersion] = [:]
    /// The entry that was last logged as withheld from each member.
    private var logged: [MemberID: LogIndex] = [:]
    /// See `park`. The oldest comes first.
    private var parked: [(proposal: Message, end: MonotonicTime)] = []
    private let logger: Logger

    /// Further proposals do not wait.
    private static let parkedMax = 64
    /// By then its sender has given a proposal up.
    private static let parkingTime = Duration.seconds(7)

    init(logger: Logger) { self.logger = logger }

    /// `version` is nil for a member that runs this server.
    mutating func met(_ id: MemberID, etcd version: ClusterVersion?) { versions[id] = version }

    func contains(_ id: MemberID) -> Bool { versions[id] != nil }

    /// Keeps a proposal of a member that has acknowledged no entry yet, and returns whether it does.
    ///
    /// A new member of etcd serves no client before it has applied its own first request. If that is in its
    /// snapshot, it waits for the request timeout.
    mutating func park(_ proposal: Message, at now: MonotonicTime) -> Bool {
        parked.removeAll { $0.end <= now }
        guard parked.count < Self.parkedMax else { return false }
        parked.append((proposal, now + Self.parkingTime))
        return true
    }

    /// The proposals that have waited for this message of their sender.
    mutating func proposals(releasedBy message: Message, at now: MonotonicTime) -> [Message] {
        guard !parked.isEmpty, case .appendAccepted(let index) = message.payload, index > LogIndex(0) else {
            return []
        }
        defer { parked.removeAll { $0.proposal.from == message.from } }
        return parked.filter { $0.proposal.from == message.from && now < $0.end }.map(\.proposal)
    }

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
