import Invariants
import Journal
import Raft
import Store

/// Decides from the reports of its peers what a member without data does (--initial-cluster-state=auto). It
/// touches no disk, socket or clock.
///
/// An empty volume cannot tell whether its member has voted before, nor whether an earlier process still runs
/// under that id. So each empty volume has a random ticket.
///
/// 1. The member bootstraps only if all members were empty at one point in time, at which it had this very
///    volume. A `BootstrapProof` lists the tickets of that time.
/// 2. Otherwise the leader removes the member that held its place, and adds one whose id is the ticket.
/// 3. A member that was removed gives its data up only to a cluster that has all of it.
package struct EmptyStart {
    package enum Decision: Equatable {
        case bootstrap(BootstrapProof)
        /// The member takes these ids, and gets everything from the others before it votes.
        case join(LogMetadata, among: [ClusterMember])
        /// Its cluster has not removed the member after all, so it starts with its data.
        case restart
        /// The text says for whom.
        case wait(String)
    }

    package let ticket: UInt64
    /// The data in the directory of a member that was removed.
    package let former: Provenance?
    /// The driver notes every call of a running member.
    package var reports = PeerReports()
    /// What the member tells its peers. Nil before the first round has ended.
    package private(set) var report: PeerReport.Waiting?
    /// What an operator can do about the wait of the last round. Nil if that ends by itself.
    package private(set) var advice: Advice?
    /// Set if all members were empty in the last round.
    private var draft: BootstrapProof?
    /// It has to be durable before `report` is told, because only this member knows whom it succeeds.
    private(set) var claim: PeerReport.Claim?
    /// Whether the cluster was seen to have all of `former`.
    private var isFormerCovered = false

    /// A cluster that has this member in its --members-file calls it within this time.
    package static let callTime = PeerReports.probeInterval * 3

    package init(ticket: UInt64, former: Provenance? = nil, claim: PeerReport.Claim? = nil) {
        (self.ticket, self.former, self.claim) = (ticket, former, claim)
    }

    /// The URLs that the next round has to probe.
    package func urls(as own: ClusterMember, in list: MemberList) -> [String] {
        (list.peers.filter { $0.name != own.name } + unlistedCallers(list)).flatMap(\.urls)
    }

    /// Judges one round. A round must begin after the one before has ended. `own` is this member as the list
    /// has it, `origin` describes what it would bootstrap, and `time` is how long it has been listening.
    package mutating func decide(
        _ responses: [String: PeerReport], as own: ClusterMember, in list: MemberList, origin: String?,
        after time: Duration
    ) -> Decision {
        reports.enter(responses, for: former)
        advice = nil
        let callers = unlistedCallers(list).filter { reports[$0.urls].waiting == nil }
        // A member that a cluster has called is part of that cluster's plans.
        let origin = former == nil && callers.isEmpty ? origin : nil
        var decision = judge(as: own, in: list, origin: origin, callers)
        if case .bootstrap(let proof) = decision, proof == draft, list.checksum != nil, time < Self.callTime {
            decision = .wait("a cluster that may have it in its --members-file")
        }
        if case .bootstrap = decision { invariant(former == nil, "A member with data would bootstrap.") }
        let isOffered = former == nil || isFormerCovered
        report = PeerReport.Waiting(name: own.name, ticket: isOffered ? ticket : nil, origin: origin)
        report?.claim = claim
        if case .wait(let awaited) = decision { report?.awaited = awaited }
        return decision
    }

    private func unlistedCallers(_ list: MemberList) -> [NamedPeer] {
        reports.callers.map(\.peer).filter { caller in !list.peers.contains { $0.isAt(caller.urls) } }
    }

    private mutating func judge(
        as own: ClusterMember, in list: MemberList, origin: String?, _ callers: [NamedPeer]
    ) -> Decision {
        let (before, others) = (draft.take(), list.peers.filter { $0.name != own.name })
        var running = others.compactMap { reports[$0.urls].running }
        if running.isEmpty, let checksum = list.checksum {
            // The list may name none of the present members. The same file shows that they mean this one.
            running = callers.compactMap { reports[$0.urls].running }.filter { $0.listChecksum == checksum }
        }
        if let choice = choiceOfOperator(among: others, running) {
            isFormerCovered = false
            return wait("an operator: " + choice, .forceOrGiveUp)
        }
        for each in running {
            if let discord = reports.discord(among: others, with: Provenance(each)) {
                return wait(discord, .keepOneCluster)
            }
        }
        if let proof = proof(in: running, of: own), proof.origin == origin { return .bootstrap(proof) }
        if let confirmed = running.first(where: \.isConfirmed) { return join(confirmed, running, as: own) }
        if !running.isEmpty {
            advice = .regainMajority
        } else if former != nil, others.isEmpty, callers.isEmpty {
            return wait("its cluster to \(Advice.add.text)", .add)
        }
        var (tickets, awaited) = ([ticket], callers.map(Self.described(caller:)))
        for peer in others {
            guard let other = reports[peer.urls].waiting else {
                awaited.append(reports.state(of: peer))
                continue
            }
            if other.name != peer.name {
                awaited.append(peer.described("shares its address with \(other.name)"))
            } else if origin != nil, other.origin != origin {
                awaited.append(peer.described("would found \(other.origin ?? "nothing")"))
            } else if let ticket = other.ticket {
                tickets.append(ticket)
            } else {
                awaited.append(peer.described("has data, and was removed"))
            }
        }
        guard awaited.isEmpty else { return .wait(awaited.joined(separator: "; ")) }
        guard let origin else { return .wait("a cluster that has a leader") }
        // The responses of one round are of different times, and data may have moved between them. If two
        // rounds have the same tickets, all volumes were empty between the two.
        let proof = BootstrapProof(tickets: tickets.sorted(), origin: origin)
        draft = proof
        return proof == before ? .bootstrap(proof) : .wait("a second answer of all members")
    }

    private mutating func wait(_ awaited: String, _ advice: Advice) -> Decision {
        self.advice = advice
        return .wait(awaited)
    }

    /// Nil unless the member has data that the cluster around it lacks.
    private func choiceOfOperator(among peers: [NamedPeer], _ running: [PeerReport.Running]) -> String? {
        guard let former else { return nil }
        if case .lastCopy(let choice) = Removal(of: former, reports) { return choice }
        guard running.isEmpty, let stranger = reports.strangers(among: peers).first else { return nil }
        return Removal.choice(about: former, after: "finds only peers such as \(stranger)")
    }

    private static func described(caller: NamedPeer) -> String {
        caller.described("has called it, to have a leader and the same --members-file")
    }

    /// The proof by which others have bootstrapped with this volume, if the member is still expected.
    private func proof(in running: [PeerReport.Running], of own: ClusterMember) -> BootstrapProof? {
        for each in running {
            let record = each.members.first { $0.id == own.id }
            // A member with client URLs has served, so this volume is a copy from before the bootstrap.
            if record.map({ !$0.clientURLs.isEmpty }) ?? each.isConfirmed { return nil }
        }
        return running.compactMap(\.proof).first { $0.tickets.contains(ticket) }
    }

    private mutating func join(
        _ cluster: PeerReport.Running, _ running: [PeerReport.Running], as own: ClusterMember
    ) -> Decision {
        let (name, members) = (cluster.clusterName, cluster.members)
        invariant(former?.difference(to: cluster) == nil, "Data would be given up to another history.")
        if former?.owner.map(cluster.lists) == true { return .restart }
        isFormerCovered = true
        let atOwnURL = members.first { NamedPeer(own).isAt($0.peerURLs) }
        guard let record = atOwnURL ?? members.first(where: { $0.name == own.name })
        else { return wait("\(name) to \(Advice.add.text)", .add) }
        // `member add` gives out an id before there is a volume, and no process has published it yet.
        // A published id of this ticket is that of another copy of the volume.
        let isUnused = !record.isStarted && (record.id.isOf(ticket: ticket) || !record.becomesVoter)
        // etcd and earlier releases replace nobody. Beside them the member heals under the old id.
        if atOwnURL != nil, isUnused || !running.allSatisfy(\.replacesMembers) {
            guard members.canSpare(record.id) else {
                let remedy: Advice = record.isStarted ? .replace : .startAsExisting
                return wait("\(name) to have a majority without it, or an operator to \(remedy.text)", remedy)
            }
            return .join(LogMetadata(memberID: record.id, clusterID: cluster.clusterID), among: members)
        }
        claim = PeerReport.Claim(member: record.id, staysLearner: record.isLearner && !record.becomesVoter)
        let held = "member \(record.id.hex) (\(record.peerURLs.joined(separator: ",")))"
        if atOwnURL != nil { return .wait("the leader of \(name) to remove \(held), and to add this one") }
        let remedy = Advice.replaceMoved(record.id)
        return wait(
            "\(name) to replace \(held), which has its name at another address: \(remedy.text)", remedy)
    }
}

extension MemberID {
    private static let ticketBits: UInt64 = 56

    /// The id for the volume with this ticket. The top byte steps past ids that are taken, because a
    /// volume keeps its ticket if it is copied, or is removed before it has joined.
    package init?(ticket: UInt64, avoiding taken: [MemberID]) {
        let ids = (0...0xff).lazy.map { (step: UInt64) in MemberID(ticket ^ (step << Self.ticketBits)) }
        guard let id = ids.first(where: { $0.rawValue != 0 && !taken.contains($0) }) else { return nil }
        self = id
    }

    func isOf(ticket: UInt64) -> Bool { (rawValue ^ ticket) << (64 - Self.ticketBits) == 0 }
}

extension [ClusterMember] {
    /// Whether the others can elect a leader and commit while `member` heals.
    package func canSpare(_ member: MemberID) -> Bool {
        let voters = filter { !$0.isLearner }
        return voters.count { $0.id != member } > voters.count / 2
    }
}
