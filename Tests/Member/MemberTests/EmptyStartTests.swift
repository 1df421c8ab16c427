import Journal
import Logging
import MVCC
import Raft
import Store
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

@Suite struct EmptyStartTests {
    private let members = ["a", "b", "c"].enumerated().map { place, name in
        ClusterMember(id: MemberID(UInt64(place + 1)), peerURLs: ["url-" + name], name: name)
    }
    private let proof = BootstrapProof(tickets: [11, 12, 13], origin: "empty")
    private var list: MemberList { MemberList(peers: members.map(NamedPeer.init), checksum: "sum") }

    private func empty(_ name: String, _ ticket: UInt64, origin: String = "empty") -> PeerReport {
        .waiting(PeerReport.Waiting(name: name, ticket: ticket, origin: origin))
    }

    private func running(
        _ list: [ClusterMember], _ edit: (inout PeerReport.Running) -> Void = { _ in }
    ) -> PeerReport {
        var report = PeerReport.Running(clusterID: 7, members: list)
        (report.isConfirmed, report.replacesMembers, report.proof) = (true, true, proof)
        edit(&report)
        return .running(report)
    }

    /// The decision of member a after these reports of c, while b is empty. It is nil if the member waits.
    private func decision(
        _ start: inout EmptyStart, after time: Duration = .seconds(9), _ rounds: PeerReport...,
        caller: PeerReport? = nil
    ) -> EmptyStart.Decision? {
        var last: EmptyStart.Decision?
        for report in rounds {
            let responses = ["url-b": empty("b", 12), "url-c": report, "url-old": caller].compactMapValues(
                \.self)
            last = start.decide(responses, as: members[0], in: list, origin: "empty", after: time)
        }
        if case .wait = last { return nil }
        return last
    }

    private func join(as id: UInt64, among members: [ClusterMember]) -> EmptyStart.Decision {
        .join(LogMetadata(memberID: MemberID(id), clusterID: 7), among: members)
    }

    /// The members after the leader has replaced a for the volume with this ticket.
    private func replaced(by ticket: UInt64) -> [ClusterMember] {
        [ClusterMember(id: MemberID(ticket), peerURLs: ["url-a"], isLearner: true, becomesVoter: true)]
            + members[1...]
    }

    @Test func `a cluster is bootstrapped when the same volumes are empty in two rounds in a row`() {
        var start = EmptyStart(ticket: 11)
        #expect(decision(&start, empty("c", 14), empty("c", 13)) == nil)
        #expect(decision(&start, after: .seconds(1), empty("c", 13)) == nil)
        #expect(decision(&start, empty("c", 13)) == .bootstrap(proof))
    }

    @Test func `a peer that is silent, is another one, or has another origin prevents a bootstrap`() {
        for report in [.silent(reason: "down"), empty("b", 12), empty("c", 13, origin: "restored")] {
            var start = EmptyStart(ticket: 11)
            #expect(decision(&start, report, report) == nil)
            #expect(start.report?.awaited?.contains("url-c") == true)
        }
    }

    @Test func `beside etcd a voter that the others cannot spare is told how to get in`() {
        for (name, remedy) in [("", "--initial-cluster-state=existing"), ("a", "replace it")] {
            var start = EmptyStart(ticket: 11)
            let own = ClusterMember(id: MemberID(1), peerURLs: ["url-a"], name: name)
            #expect(
                decision(
                    &start, running([own, members[2]]) { ($0.replacesMembers, $0.proof) = (false, nil) })
                    == nil)
            #expect(start.report?.awaited?.contains(remedy) == true)
        }
    }

    @Test func `a member that a cluster has called bootstraps nothing, and joins it only by the same list`() {
        var start = EmptyStart(ticket: 11)
        start.reports.noteCall(ofCluster: 7, from: ["url-old"], at: MonotonicTime(nanoseconds: 0))
        #expect(start.urls(as: members[0], in: list) == ["url-b", "url-c", "url-old"])
        #expect(decision(&start, empty("c", 13), empty("c", 13)) == nil)
        #expect(start.report?.origin == nil)
        let grown = replaced(by: 11)
        let (other, same) = (
            running(grown) { $0.listChecksum = "other" }, running(grown) { $0.listChecksum = "sum" }
        )
        #expect(decision(&start, empty("c", 13), caller: other) == nil)
        #expect(decision(&start, empty("c", 13), caller: same) == join(as: 11, among: grown))
    }

    @Test func `a member whose peers name different clusters joins neither`() {
        var start = EmptyStart(ticket: 11)
        let responses = [
            "url-b": running(replaced(by: 11)), "url-c": running(members) { $0.clusterID = 8 },
        ]
        _ = start.decide(responses, as: members[0], in: list, origin: "empty", after: .zero)
        #expect(start.report?.awaited?.hasPrefix("its peers to be of one cluster") == true)
    }

    @Test func `only a volume of the proof takes the id of the bootstrap`() {
        var (own, other) = (EmptyStart(ticket: 11), EmptyStart(ticket: 19))
        #expect(decision(&own, running(members) { $0.isConfirmed = false }) == .bootstrap(proof))
        #expect(decision(&other, running(members)) == nil)
        #expect(other.report?.claim == PeerReport.Claim(member: MemberID(1), staysLearner: false))
        #expect(decision(&other, running(replaced(by: 18))) == nil)
        #expect(decision(&other, running(replaced(by: 19))) == join(as: 19, among: replaced(by: 19)))
    }

    @Test func `an id is taken over from member add, and beside members that replace nobody`() {
        var start = EmptyStart(ticket: 19)
        let added = [ClusterMember(id: MemberID(5), peerURLs: ["url-a"])] + members[1...]
        #expect(decision(&start, running(added)) == join(as: 5, among: added))
        #expect(
            decision(&start, running(members) { $0.replacesMembers = false }) == join(as: 1, among: members))
    }

    @Test func `the data of a removed member gives way only to a cluster that has all of it`() {
        let (grown, last) = (replaced(by: 19), EntryID(term: Term(2), index: LogIndex(50)))
        func joins(_ edit: (inout PeerReport.Running) -> Void) -> Bool {
            let former = Provenance(
                clusterID: 7, history: History(lineage: .unknown, origin: 5), owner: MemberID(1), last: last)
            var start = EmptyStart(ticket: 19, former: former)
            let joins = decision(&start, running(grown, edit)) == join(as: 19, among: grown)
            #expect(joins == (start.report?.ticket != nil))
            return joins
        }
        #expect(joins { _ in })
        #expect(joins { $0.forcedRemovals = [MemberID(1): ForcedRemoval(kept: last)] })
        let before = EntryID(term: Term(2), index: LogIndex(49))
        #expect(!joins { $0.forcedRemovals = [MemberID(1): ForcedRemoval(kept: before)] })
        #expect(!joins { $0.clusterID = 8 })
        #expect(!joins { $0.history = History(lineage: .unknown, origin: 6) })
    }

    @Test func `a member that its cluster still lists stops waiting, and keeps its data`() {
        var start = EmptyStart(ticket: 19, former: Provenance(clusterID: 7, owner: MemberID(1)))
        #expect(decision(&start, running(members)) == .restart)
    }

    @Test func `a state without a log counts as empty only after a restore that was interrupted`() throws {
        let home = try MemberHome()
        var recovery = DirectoryRecovery(existing: home.directory, logger: Logger(label: "test"))
        let start = try #require(try recovery.beginEmptyStart(newTicket: 1))
        try recovery.endEmptyStart(start, by: .bootstrap(proof))
        try home.writeDatabase(home.id(1, 3), version: "3.7.0")
        #expect(try recovery.beginEmptyStart(newTicket: 2)?.ticket == 1)

        try recovery.endEmptyStart(start, by: .bootstrap(proof))
        try home.writeDatabase(home.id(1, 3), version: "3.7.0")
        try recovery.spendTicket()
        #expect(try recovery.beginEmptyStart(newTicket: 2) == nil)
        #expect(recovery.proof == proof)
    }
}
