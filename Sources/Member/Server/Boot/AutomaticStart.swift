import DaemonConfiguration
import HTTP
import Journal
import Logging
import MemberCore
import Net
import Peers
import Raft
import Store
import Synchronization

/// Asks the other members for an `Arrival` until it has decided (--initial-cluster-state=auto).
struct AutomaticStart {
    /// Its initial cluster follows --members-file.
    private var booter: Booter
    private let lobby: Lobby
    private var restore: FoundingRestore?
    private var lastReport: (text: String, time: MonotonicTime)?

    private static let roundPause = Duration.milliseconds(200)
    private static let reportInterval = Duration.seconds(10)

    init(_ booter: Booter, lobby: Lobby) throws(BootError) {
        self.booter = booter
        self.lobby = lobby
        restore = try FoundingRestore(booter.configuration.archive)
    }

    private var configuration: ServerConfiguration { booter.configuration }

    /// Returns the recovery that has to be run next. For a member with data that is the usual one.
    mutating func run() throws(BootError) -> DirectoryRecovery {
        let ticket = UInt64.random(in: .min ... .max)
        guard var arrival = try booter.recovery.beginArrival(newTicket: ticket) ?? afterRemoval(ticket) else {
            return booter.recovery
        }
        while true {
            try booter.recovery.requireUnchanged(since: arrival)
            if let founding = try listedFounding(arrival) {
                let decision = round(&arrival, founding)
                guard case .wait(let awaited) = decision else {
                    return try carryOut(decision, of: arrival, founding)
                }
                report(awaited, arrival)
            }
            Thread.pause(for: Self.roundPause)
        }
    }

    /// A member that was removed while it was down does not find that in its own data.
    private func afterRemoval(_ ticket: UInt64) -> Arrival? {
        guard !configuration.cluster.forceNewCluster, let identity = booter.recovery.loggedIdentity else {
            return nil
        }
        let reports = ask(booter.advice.namedPeers, .removal(of: identity), within: .milliseconds(500))
        return reports.values.contains(where: \.hasRemovedAsker)
            ? Arrival(ticket: ticket, former: identity) : nil
    }

    /// Returns nil while --members-file cannot be used, or does not have this member yet.
    private mutating func listedFounding(_ arrival: Arrival) throws(BootError) -> Founding? {
        let path = configuration.cluster.membersFile
        if path.isEmpty { return try booter.founding(configuration) }
        do {
            booter.configuration.cluster.initialCluster = try InitialCluster(file: path).text
            return try booter.founding(configuration)
        } catch {
            lobby.vacancy.withLock { $0 = nil }
            report("its place in --members-file: \(error)", arrival)
            return nil
        }
    }

    private mutating func round(_ arrival: inout Arrival, _ founding: Founding) -> Arrival.Decision {
        let origin = arrival.former == nil ? origin(of: founding) : nil
        let vacancy = Arrival.Vacancy(name: founding.local.name, ticket: arrival.ticket, origin: origin)
        lobby.vacancy.withLock { $0 = vacancy }
        let others = founding.founders.filter { $0.id != founding.localID }
        let reports = ask(others.flatMap(\.peerURLs), .confirmation, within: .seconds(2))
        let answers = others.map { ($0.name, PeerReport.best(of: $0.peerURLs, in: reports).answer) }
        let decision = arrival.decide(
            as: founding.local, origin: origin, .init(answers) { first, _ in first })
        // The archive is not read by a member that finds a cluster.
        if case .wait = decision, arrival.former == nil,
            !reports.values.contains(where: { $0.view?.isConfirmed == true })
        {
            restore?.search()
        }
        return decision
    }

    /// Nil while there is nothing to restore.
    private func origin(of founding: Founding) -> String? {
        let cluster = "cluster \(String(founding.clusterID, radix: 16)) of \(founding.founders.count) members"
        guard let restore else { return "the empty \(cluster)" }
        return restore.moment.map { "\(cluster) from \($0)" }
    }

    private func ask(
        _ urls: [String], _ question: PeerReport.Question, within time: Duration
    ) -> [String: PeerReport] {
        ClusterInquiry.ask(
            "GET", PeerReport.path, of: urls, headers: [question.header], security: booter.security,
            timeout: time + configuration.latencyAllowance * 2
        ).mapValues { PeerReport($0) }
    }

    private func carryOut(
        _ decision: Arrival.Decision, of arrival: Arrival, _ founding: Founding
    ) throws(BootError) -> DirectoryRecovery {
        var recovery = booter.recovery
        try recovery.endArrival(arrival, by: decision)
        if case .heal(let identity, _) = decision {
            booter.logger.info(
                "the cluster knows this member, which gets its data from the others",
                metadata: ["local-member-id": "\(identity.memberID.hex)"])
        } else {
            booter.logger.info(
                "no member has data, so a cluster is founded",
                metadata: ["origin": "\(origin(of: founding) ?? "")"])
            try restore?.run(founding, in: booter.directory, logger: booter.logger)
        }
        return recovery
    }

    private mutating func report(_ awaited: String, _ arrival: Arrival) {
        let now = MonotonicTime.now()
        if let (text, time) = lastReport, now - time < (text == awaited ? Self.reportInterval : .seconds(1)) {
            return
        }
        lastReport = (awaited, now)
        var fields: Logger.Metadata = ["waiting-for": "\(awaited)", "see": "docs/operating/automatic.md"]
        if let origin = lobby.vacancy.withLock({ $0?.origin }) { fields["would-found"] = "\(origin)" }
        if let failure = restore?.failure { fields["error"] = "\(failure)" }
        let state = arrival.former == nil ? "has no data" : "was removed"
        booter.logger.warning("the member \(state), and waits", metadata: fields)
    }
}
