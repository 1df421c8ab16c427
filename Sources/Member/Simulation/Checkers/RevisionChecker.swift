import Store

/// Checks that no member refuses a revision as one of the future if a client was answered it before.
///
/// A serializable read may be refused by a member that has asked for a majority in vain.
enum RevisionChecker {
    /// Whether the call is a serializable read that may have to wait for a ReadIndex.
    static func mayWait(_ call: Call) -> Bool {
        guard case .range(let query) = call.operation else { return false }
        return query.revision > call.revisionAtStart
    }

    /// Why this answer cannot be right; nil when it can.
    static func verdict(on answer: Answer, to call: Call, answered: Int64, in cluster: Cluster) -> String? {
        guard case .range(let query) = call.operation, query.isSerializable, query.revision <= answered,
            let member = call.connection?.member
        else { return nil }
        if case .range = answer, mayWait(call) { cluster.count(.readWaitsForItsRevision) }
        guard answer == .refused(.futureRevision), member.lastCutOff < call.began else { return nil }
        // The member's clock may be fast.
        let patience = min(cluster.scenario.electionTimeout * 8 / 10, (call.timeout ?? .max) / 3)
        if cluster.now - call.began >= patience { return nil }
        return "is refused revision \(query.revision), although \(answered) was answered before"
    }
}
