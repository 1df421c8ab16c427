import Journal
import MemberCore
import Raft
import Replication
import Store

/// Drives the daemon's `Arrival` for a member that is started with --initial-cluster-state=auto.
extension Member {
    /// What a member has in memory while it waits.
    struct Lobby {
        var arrival: Arrival
        /// The answers of the present round.
        var answers: [String: Arrival.Answer] = [:]
    }

    private static let origin = "the empty cluster"

    private var name: String { "m\(place)" }

    /// Returns the recovery with which the member starts, or nil while it waits. Each call asks one other
    /// member, so anything can happen between two answers, and between the last one and the decision.
    func arrive() throws(BootError) -> DirectoryRecovery? {
        var recovery = recovery
        guard isAutomatic else { return recovery }
        if lobby == nil {
            lobby = try recovery.beginArrival(newTicket: chance.next()).map { Lobby(arrival: $0) }
        }
        guard var waiting = lobby.take() else { return recovery }
        let unasked = cluster.members.filter {
            !$0.isRetired && $0 !== self && waiting.answers[$0.name] == nil
        }
        if let other = unasked.randomElement(using: &chance) {
            waiting.answers[other.name] = other.answer(to: self)
        } else {
            let decision = waiting.arrival.decide(as: record(), origin: Self.origin, waiting.answers)
            guard case .wait = decision else {
                cluster.note("member \(place) decides: \(decision)")
                if case .found = decision, hasForgottenLeader {
                    cluster.referee.fail("member \(place) founds again, although it has lost its promises")
                }
                try recovery.endArrival(waiting.arrival, by: decision)
                return recovery
            }
            waiting.answers = [:]
        }
        lobby = waiting
        plan(.start(member: place), in: chance.between(1_000, 100_000))
        return nil
    }

    private func answer(to asker: Member) -> Arrival.Answer {
        guard cluster.network.reaches(from: place, to: asker.place) else { return .silent(reason: "cut off") }
        if let lobby {
            return .waiting(Arrival.Vacancy(name: name, ticket: lobby.arrival.ticket, origin: Self.origin))
        }
        guard let running else { return .silent(reason: "down") }
        let members = running.store.membership.members
        let following = cluster.members.count { !$0.isHealing && $0.running?.replica.status.leader == id }
        return .running(
            Arrival.View(
                clusterID: cluster.id, members: members,
                isConfirmed: running.leads && following > members.count / 2, charter: recovery.charter))
    }

    /// Takes the member down, and gives it an empty volume.
    func loseVolume() throws(DiskError) {
        cluster.note("member \(place) loses its volume")
        if running?.replica.status.leader != nil { hasForgottenLeader = true }
        die(.powerless)
        (isHeld, wasDamaged) = (true, true)
        try replaceFiles(by: DirectoryCopy())
    }
}
