import MemberCore
import Raft

/// Writes and reads at one member of a sound majority without a pause, and checks how soon both succeed.
final class LivenessChecker {
    /// The election timeouts within which they must, besides the time for what the majority lacks.
    static let timeoutsMax: UInt64 = 12

    let member: Member
    private var call: Call?
    private var hasWritten = false
    private var lastServed: Moment

    init(_ member: Member) { (self.member, lastServed) = (member, member.cluster.now) }

    /// The microseconds within which these members have to serve. The one that lags most may need a snapshot,
    /// and a round trip for each entry.
    static func limit(for majority: [Member], in cluster: Cluster) -> UInt64 {
        let scenario = cluster.scenario
        let applied = majority.map { $0.running?.status.appliedIndex.rawValue ?? 0 }.min() ?? 0
        let lacking = UInt64(cluster.referee.log.count) - applied
        let entryTime = 1_000 + scenario.syncTime + scenario.turnTime + scenario.applyTime
        return timeoutsMax * scenario.electionTimeout + 2 * scenario.snapshotTime + scenario.streamTime
            + lacking * entryTime
    }

    /// What is wrong, or nil.
    func verdict(limit: UInt64) -> String? {
        guard member.cluster.now - lastServed > limit else { return nil }
        let what = hasWritten ? "linearizable read" : "write"
        return "member \(member.place) of a sound majority serves no \(what) within \(limit / 1000) ms"
    }

    /// Begins the next call, or gives one up that may have been lost on its way to a leader.
    func act() {
        let cluster = member.cluster
        if let call, !call.isOver {
            if cluster.now - call.began > 2 * cluster.scenario.electionTimeout { call.timeOut() }
            return
        }
        let value = Array("member \(member.place) is alive at \(cluster.now.microseconds)".utf8)
        let operation: Operation =
            hasWritten ? .range(.init(span: .init(first: 0))) : .put(.init(key: 0, value: value))
        let connection = ClientConnection(to: member, from: "10.6.0.1")
        call = Call(operation, by: "the check of liveness", in: cluster)
        call?.send(over: connection) { [weak self] answer in
            connection?.close()
            self?.hear(answer)
        }
    }

    func end() { call.take()?.timeOut() }

    private func hear(_ answer: Answer) {
        call = nil
        switch answer {
        case .put: hasWritten = true
        case .range: (hasWritten, lastServed) = (false, member.cluster.now)
        default: break
        }
    }
}
