import Backend
import DaemonConfiguration
import Journal
import Logging
import Net
import Raft
import Recovery
import Store
import Synchronization

/// Probes the other members for an `EmptyStart` until it has decided (--initial-cluster-state=auto).
struct AutomaticStart {
    /// Its initial cluster follows --members-file.
    private var booter: Booter
    private let listener: StartListener
    private var restore: BootstrapRestore?
    private var copyGuard: BootstrapGuard?
    private var reminder = Reminder(every: .seconds(10))
    private let began = MonotonicTime.now()

    private static let roundPause = Duration.milliseconds(200)

    init(_ booter: Booter, listener: StartListener) throws(BootError) {
        self.booter = booter
        self.listener = listener
        restore = try BootstrapRestore(booter.configuration.archive)
    }

    private var configuration: ServerConfiguration { booter.configuration }

    /// Returns the recovery that has to be run next. For a member with data that is the usual one.
    mutating func run() throws(BootError) -> DirectoryRecovery {
        let ticket = UInt64.random(in: .min ... .max)
        var found = try booter.recovery.beginEmptyStart(newTicket: ticket)
        if found == nil {
            found = try booter.recovery.beginStartAfterRemoval(
                newTicket: ticket, as: configuration.member.name, in: MemberList(configuration),
                callers: awaitCallers
            ) { booter.probe($0, .removal(of: $1), within: .milliseconds(500)) }
        }
        guard var start = found else { return booter.recovery }
        copyGuard = try BootstrapGuard(configuration.archive)
        defer {
            copyGuard?.end()
            WaitReporter.tellSystemd("")
        }
        while true {
            try booter.recovery.requireUnchanged(since: start)
            if let bootstrap = try listedBootstrap(start) {
                let decision = try round(&start, bootstrap)
                if decision == .restart { return booter.recovery }
                guard case .wait(let awaited) = decision else {
                    return try carryOut(decision, of: start, bootstrap)
                }
                report(awaited, start)
            }
            Thread.pause(for: Self.roundPause)
        }
    }

    private func awaitCallers() -> [String] {
        while true {
            let urls = listener.calls.withLock { $0.callers }.flatMap(\.peer.urls)
            guard urls.isEmpty, MonotonicTime.now() - began < EmptyStart.callTime else { return urls }
            Thread.pause(for: Self.roundPause)
        }
    }

    /// Returns nil while --members-file cannot be used, or does not have this member yet.
    private mutating func listedBootstrap(_ start: EmptyStart) throws(BootError) -> Bootstrap? {
        let path = configuration.cluster.membersFile
        if path.isEmpty { return try booter.bootstrap(configuration) }
        do {
            booter.configuration.cluster.initialCluster = try InitialCluster(file: path).text
            return try booter.bootstrap(configuration)
        } catch {
            listener.report.withLock { $0 = nil }
            report("its place in --members-file: \(error)", start)
            return nil
        }
    }

    private mutating func round(_ start: inout EmptyStart, _ bootstrap: Bootstrap) throws(BootError)
        -> EmptyStart.Decision
    {
        let list = MemberList(configuration)
        let responses = booter.probe(start.urls(as: bootstrap.local, in: list), .confirmation)
        // Those that have called during the round are probed in the next one, and hold a bootstrap up now.
        for caller in listener.calls.withLock({ $0.callers }) {
            start.reports.noteCall(ofCluster: caller.clusterID, from: caller.peer.urls, at: .now())
        }
        copyGuard?.look()
        let decision = start.decide(
            responses, as: bootstrap.local, in: list, origin: origin(of: bootstrap), after: .now() - began)
        try booter.recovery.storeClaim(of: start)
        listener.report.withLock { [report = start.report] in $0 = report }
        // The archive is not read by a member that finds a cluster.
        if case .wait = decision, start.former == nil,
            !start.reports.all.contains(where: { $0.running?.isConfirmed == true })
        {
            restore?.search()
        }
        return decision
    }

    /// Nil while there is nothing to restore, or the guard objects.
    private func origin(of bootstrap: Bootstrap) -> String? {
        let cluster =
            "cluster \(String(bootstrap.clusterID, radix: 16)) of \(bootstrap.founders.count) members"
        guard let restore else { return copyGuard?.objection == nil ? "the empty \(cluster)" : nil }
        return restore.moment.map { "\(cluster) from \($0)" }
    }

    private func carryOut(
        _ decision: EmptyStart.Decision, of start: EmptyStart, _ bootstrap: Bootstrap
    ) throws(BootError) -> DirectoryRecovery {
        var recovery = booter.recovery
        try recovery.endEmptyStart(start, by: decision)
        if case .join(let identity, _) = decision {
            booter.logger.info(
                "the cluster knows this member, which gets its data from the others",
                metadata: ["local-member-id": "\(identity.memberID.hex)"])
        } else {
            booter.logger.info(
                "no member has data, so a cluster is founded",
                metadata: ["origin": "\(origin(of: bootstrap) ?? "")"])
            try restore?.run(
                bootstrap, in: booter.directory, compression: booter.recovery.databaseOptions.compression,
                logger: booter.logger)
        }
        return recovery
    }

    private mutating func report(_ awaited: String, _ start: EmptyStart) {
        let objection = start.reports.all.contains { $0.running != nil } ? nil : copyGuard?.objection
        guard reminder.isDue(awaited + (objection ?? "")) else { return }
        var fields: Logger.Metadata = ["waiting-for": "\(awaited)", "see": "docs/operating/automatic.md"]
        if let advice = start.advice?.text, !awaited.hasSuffix(advice) { fields["advice"] = "\(advice)" }
        if let origin = start.report?.origin { fields["would-found"] = "\(origin)" }
        if let failure = restore?.failure ?? objection { fields["error"] = "\(failure)" }
        let headline = "the member \(start.former == nil ? "has no data" : "was removed"), and waits"
        booter.logger.warning("\(headline)", metadata: fields)
        WaitReporter.tellSystemd("\(headline) for \(awaited)")
    }
}
