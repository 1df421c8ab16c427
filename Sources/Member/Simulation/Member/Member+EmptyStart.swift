import Journal
import Net
import Raft
import Recovery
import Replication
import Store
import Supervision

/// Drives the daemon's `EmptyStart` for a member that is started with --initial-cluster-state=auto.
extension Member {
    /// What a member has in memory while it waits.
    struct Waiting {
        var start: EmptyStart
        let since: MonotonicTime
        /// The responses of the present round.
        var responses: [String: PeerReport] = [:]
    }

    private static let origin = "the empty cluster"

    /// Returns the recovery with which the member starts, or nil while it waits. Each call probes one peer,
    /// so anything can happen between two responses, and between the last one and the decision.
    func startOrWait() throws(BootError) -> DirectoryRecovery? {
        var recovery = recovery
        guard isAutomatic, let list = cluster.list else { return recovery }
        if waiting == nil {
            waiting = try beginEmptyStart(recovery, list).map { Waiting(start: $0, since: now) }
        }
        guard var current = waiting.take() else { return recovery }
        var own = record()
        own.id = bootstrapID ?? id
        let unasked = current.start.urls(as: own, in: list).filter { current.responses[$0] == nil }
        if let url = unasked.randomElement(using: &chance) {
            current.responses[url] = probe(url)
            cluster.process(at: url)?.running?.supervision.driver.handle(.asked)
        } else {
            let decision = current.start.decide(
                exchange(&current.responses, with: [:]), as: own, in: list, origin: Self.origin,
                after: now - current.since)
            try recovery.storeClaim(of: current.start)
            if decision == .restart { return recovery }
            guard case .wait = decision else {
                follow(decision)
                try recovery.endEmptyStart(current.start, by: decision)
                return recovery
            }
        }
        waiting = current
        plan(.start(member: place), in: chance.between(1_000, 100_000))
        return nil
    }

    /// The id that comes of the ticket has to lead to this member (`place(of:)`).
    func drawTicket() -> UInt64 { (chance.next() | 1) << 32 | Member.id(of: place).rawValue }

    private func beginEmptyStart(_ recovery: DirectoryRecovery, _ list: MemberList) throws(BootError)
        -> EmptyStart?
    {
        let ticket = drawTicket()
        if let start = try recovery.beginEmptyStart(newTicket: ticket) { return start }
        func callers() -> [String] {
            cluster.members.filter { $0.running != nil && list.peers.contains(line) }.map(\.url)
        }
        return try recovery.beginStartAfterRemoval(newTicket: ticket, as: name, in: list, callers: callers) {
            probeOnce($0, as: $1.memberID)
        }
    }

    private func follow(_ decision: EmptyStart.Decision) {
        cluster.note("member \(place) decides: \(decision)")
        let referee = cluster.referee
        guard case .join(let identity, _) = decision else {
            referee.expect(bootstrapID != nil, "member \(place) bootstraps a second cluster")
            referee.expect(
                !hasForgottenLeader, "member \(place) founds again, although it has lost its promises")
            return id = bootstrapID ?? id
        }
        referee.expect(identity.clusterID == cluster.id, "member \(place) joins another cluster")
        referee.expect(!holdsLastCopy, "member \(place) drops the last copy of acknowledged writes")
        referee.expect(
            !cluster.members.contains { $0.running != nil && $0.id == identity.memberID },
            "two processes run under the id \(identity.memberID.hex)")
        (id, wasDamaged) = (identity.memberID, true)
    }

    /// Takes the member down, and gives it an empty volume.
    func loseVolume() throws(DiskError) {
        cluster.note("member \(place) loses its volume")
        if running?.replica.status.leader != nil { hasForgottenLeader = true }
        die(.powerless)
        (isHeld, wasDamaged, holdsLastCopy, isLeftOut) = (true, true, false, false)
        try replaceFiles(by: DirectoryCopy())
    }
}
