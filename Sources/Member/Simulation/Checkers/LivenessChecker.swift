import Raft
import RunningMember

/// Writes and reads at one member without a pause, and checks how soon both succeed. A sick member may send
/// them on to the majority instead.
final class LivenessChecker {
    /// The election timeouts within which they must, besides the time for what the majority lacks.
    static let timeoutsMax: UInt64 = 12

    let member: Member
    private let isSick: Bool
    private var call: Call?
    private var hasWritten = false
    private var lastServed: Moment

    init(_ member: Member, isSick: Bool = false) {
        (self.member, self.isSick, lastServed) = (member, isSick, member.cluster.now)
    }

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
        if isSick { return "member \(member.place) neither serves a \(what) nor sends it on" }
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
        connection?.movesOn = isSick
        call = Call(operation, by: "the check of liveness", in: cluster)
        call?.send(over: connection) { [weak self] answer in
            connection?.close()
            self?.hear(answer)
        }
    }

    func end() { call.take()?.timeOut() }

    private func hear(_ answer: Answer) {
        if call.take()?.isSentOn == true { lastServed = member.cluster.now }
        switch answer {
        case .put: hasWritten = true
        case .range: (hasWritten, lastServed) = (false, member.cluster.now)
        default: break
        }
    }
}
