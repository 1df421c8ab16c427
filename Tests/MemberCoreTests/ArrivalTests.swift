import Journal
import Logging
import Raft
import Store
import Testing

@testable import MemberCore

@Suite struct ArrivalTests {
    private let members = (1...3).map { ClusterMember(id: MemberID(UInt64($0)), peerURLs: ["url\($0)"]) }
    private let charter = Charter(tickets: [1, 2, 3], origin: "empty")
    private let identity = LogMetadata(memberID: MemberID(1), clusterID: 7)

    private func empty(_ name: String, _ ticket: UInt64, origin: String = "empty") -> Arrival.Answer {
        .waiting(Arrival.Vacancy(name: name, ticket: ticket, origin: origin))
    }

    private func running(_ list: [ClusterMember], isConfirmed: Bool) -> Arrival.Answer {
        .running(Arrival.View(clusterID: 7, members: list, isConfirmed: isConfirmed, charter: charter))
    }

    /// The decision after these answers of member c, while b is empty. It is nil if the member waits.
    private func decision(
        ticket: UInt64 = 1, former: LogMetadata? = nil, _ rounds: Arrival.Answer...
    ) -> Arrival.Decision? {
        var arrival = Arrival(ticket: ticket, former: former)
        let all = rounds.map {
            arrival.decide(as: members[0], origin: "empty", ["b": empty("b", 2), "c": $0])
        }
        if case .wait = all.last { return nil }
        return all.last
    }

    @Test func `a cluster is founded when the same volumes are empty in two rounds in a row`() {
        #expect(decision(empty("c", 3), empty("c", 3)) == .found(charter))
        #expect(decision(empty("c", 3)) == nil)
        #expect(decision(empty("c", 4), empty("c", 3)) == nil)
        #expect(decision(former: identity, empty("c", 3), empty("c", 3)) == nil)
    }

    @Test func `a member that is silent, is another one, or has another origin keeps all from founding`() {
        for answer in [.silent(reason: "down"), empty("b", 2), empty("c", 3, origin: "restored")] {
            #expect(decision(answer, answer) == nil)
        }
    }

    @Test func `only a volume of the charter follows the founders without healing`() {
        #expect(decision(running(members, isConfirmed: false)) == .found(charter))
        #expect(decision(ticket: 9, running(members, isConfirmed: false)) == nil)
        #expect(decision(ticket: 9, running(members, isConfirmed: true)) == .heal(identity, among: members))
        var served = members
        served[0].clientURLs = ["client"]
        #expect(decision(running(served, isConfirmed: true)) == .heal(identity, among: served))
    }

    @Test func `the data of a removed member gives way only to a new id in the same cluster`() {
        let answer = running(members, isConfirmed: true)
        let earlier = { LogMetadata(memberID: MemberID(5), clusterID: $0) }
        #expect(decision(former: earlier(7), answer) == .heal(identity, among: members))
        #expect(decision(former: earlier(8), answer) == nil)
        #expect(decision(former: identity, answer) == nil)
    }

    @Test func `a state without a log counts as empty only after a restore that was interrupted`() throws {
        let home = try MemberHome()
        var recovery = DirectoryRecovery(existing: home.directory, logger: Logger(label: "test"))
        let arrival = try #require(try recovery.beginArrival(newTicket: 1))
        try recovery.endArrival(arrival, by: .found(charter))
        try home.writeDatabase(home.id(1, 3), version: "3.7.0")
        #expect(try recovery.beginArrival(newTicket: 2)?.ticket == 1)

        try recovery.endArrival(arrival, by: .found(charter))
        try home.writeDatabase(home.id(1, 3), version: "3.7.0")
        try recovery.spendTicket()
        #expect(try recovery.beginArrival(newTicket: 2) == nil)
        #expect(recovery.charter == charter)
    }
}
