import Journal
import Net
import Raft
import Services
import Store
import Telemetry
import Testing

@testable import Server

@Suite struct ApplyWorkerTests {
    @Test func `a snapshot may overtake entries that are applied in the same turn`() throws {
        let home = try MemberHome(voters: 1, 2)
        try home.writeDatabase(home.id(2, 3), version: "3.4.0")
        try home.writeLog()
        try home.writeSnapshot(home.id(3, 100), version: "3.5.0")
        let arguments = ["--data-dir", home.directory.root, "--log-level", "error"]
        let configuration = try #require(start(arguments).configuration)
        let log = try DaemonLog(configuration.logs)
        let registry = MetricsRegistry()
        let metrics = ServerMetrics(registry, methods: [], extensive: false)
        let booter = Booter(
            configuration: configuration, directory: home.directory, logger: log.logger,
            disk: MeasuringDisk(log: metrics.disk), resolve: { _ in [] })
        let booted = try booter.boot()
        // None of its threads runs.
        let member = try Server.Member(
            configuration: configuration, directory: home.directory, booted: booted, loopCount: 1, log: log,
            registry: registry, metrics: metrics)
        let machine = StateMachine(
            keyspace: member.store.keyspace, lessor: member.store.lessor, membership: member.store.membership,
            alarms: member.store.alarms, auth: member.store.auth, boot: member.links.boot, state: booted.state
        )
        var worker = ApplyWorker(
            machine: machine, lessor: member.store.lessor, localID: MemberID(1),
            switchboard: member.links.switchboard,
            status: member.links.status,
            flushing: FlushDemand(
                keyspace: member.store.keyspace, bell: member.links.switchboard.flushBell, batchLimit: 1000),
            electionTimeout: .seconds(1), fatal: member.telemetry.fatal,
            snapshots: SnapshotDirectory(home.directory.snapshots),
            metrics: ApplyMetrics(
                metrics, member.telemetry.applied, warningDuration: .seconds(1), logger: log.logger),
            log: StateLog(localID: MemberID(1), clusterID: 1, logger: log.logger))
        let received = SnapshotMetadata(id: home.id(3, 100), configuration: home.voters)
        member.links.switchboard.deliver(
            .committed([Entry(id: home.id(2, 4), data: [])], at: .now()), to: member.links.switchboard.apply)
        member.links.switchboard.deliver(.restore(received), to: member.links.switchboard.apply)
        worker.turn()
        #expect(member.links.status.appliedIndex == LogIndex(100))
        #expect(member.store.membership.clusterVersion?.text == "3.5.0")
        // Whose request may have been among what the snapshot stands for.
        var told: [LoopInput] = []
        member.links.switchboard.housekeeper.drain(into: &told)
        #expect(told.contains { if case .restored = $0 { true } else { false } })
    }
}
