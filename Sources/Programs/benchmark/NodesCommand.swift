import ArgumentParser
import EtcdAPI
import EtcdClient
import FoundationEssentials
import LoadGeneration
import Telemetry

struct NodesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "nodes", abstract: "A Kubernetes cluster of so many nodes, at its own pace.",
        discussion: """
            Each node writes its lease of 485 bytes every 10 s, and its status of 4 KB every 5 minutes. A \
            new Pod of 10 KB has 8 writes and 5 Events, and replaces the oldest. Every write is a Txn on the \
            mod revision. Three apiservers watch everything with prev_kv, and list it once between two \
            compactions. Unless more are asked for, there are 3 connections and 1000 clients.

            It compacts the whole store, so it refuses a store that has other keys.
            """)

    private static let apiservers = 3

    @OptionGroup var common: LoadOptions
    @OptionGroup var compactionGuard: CompactionGuard
    @Option(parsing: .unconditional, help: "Nodes in the cluster.")
    var nodes = 1000
    @Option(parsing: .unconditional, help: "Pods in the cluster (default: 30 for each node).")
    var pods: Int?
    @Option(name: .customLong("new-pods"), parsing: .unconditional, help: "Pods replaced in each second.")
    var newPods = 0.0
    @Option(
        name: .customLong("event-ttl"), parsing: .unconditional,
        help: "How long an Event is kept (default: 1h).", transform: DurationArgument.read)
    var eventTTL = DurationArgument(.seconds(3600))
    @Option(
        name: .customLong("compact-interval"), parsing: .unconditional,
        help: "Time between compactions of the whole store, which keep that much history (default: 5m).",
        transform: DurationArgument.read)
    var period = DurationArgument(.seconds(300))
    @Option(
        parsing: .unconditional, help: "How long the load lasts (default: 10 times --compact-interval).",
        transform: DurationArgument.read)
    var duration: DurationArgument?
    @Option(help: "What all keys begin with. There must be none yet, and they are deleted afterwards.")
    var registry = "/benchmark/registry"

    func validate() throws {
        guard (1...10_000_000).contains(nodes) else {
            throw ValidationError("--nodes must be from 1 to 10000000.")
        }
        guard (0...300_000_000).contains(podCount) else {
            throw ValidationError("--pods must be from 0 to 300000000.")
        }
        guard newPods >= 0, newPods <= 1e6 else {
            throw ValidationError("--new-pods must be from 0 to 1000000.")
        }
        if newPods > 0, podCount < NodeProfile.writesPerPod {
            throw ValidationError("--new-pods needs at least \(NodeProfile.writesPerPod) --pods.")
        }
        for (flag, time) in [("event-ttl", eventTTL), ("compact-interval", period), ("duration", duration)] {
            guard let time, !(.seconds(1) ... .seconds(8760 * 3600)).contains(time.value) else { continue }
            throw ValidationError("--\(flag) must be from 1s to 8760h.")
        }
        try KubernetesOptions.validate(registry: registry)
    }

    private var podCount: Int { pods ?? 30 * nodes }

    func run() throws {
        var options = common
        options.conns = max(options.conns, Self.apiservers)
        options.clients = max(options.clients, 1000)
        let bench = try Bench(options)
        let profile = NodeProfile(prefix: registry, nodes: nodes, pods: podCount, newPods: newPods)
        try KubernetesLoad.refuseKeys(bench, under: profile.prefix, registry)
        try compactionGuard.check(bench)
        defer { KubernetesLoad.deleteAll(bench, under: profile.prefix) }
        let workload = NodeWorkload(
            profile, eventTTL: eventTTL.value, clients: options.clients, seed: options.seed)
        try KubernetesLoad.fill(bench, with: workload, count: profile.objectCount)
        let apiservers = try startApiservers(bench, profile)
        var result = try measure(bench, workload, rate: profile.rate, beside: apiservers)
        var lists = LoadResult.Kind(name: "list of everything")
        for apiserver in apiservers {
            apiserver.close()
            for time in apiserver.listTimes { lists.latencies.record(time) }
            result.addErrors(apiserver.errors)
        }
        result.kinds.append(lists)
        let events = apiservers.map(\.events).reduce(0, +)
        let origin = result.origin.map { ["Server version: \($0.versions)", "Date: \($0.date)"] } ?? []
        try bench.report(
            result,
            notes: origin + [
                "Conflicts: \(workload.conflicts)",
                "Events received by \(apiservers.count) apiservers: \(events)",
            ])
    }

    /// Their lists are spread evenly over a period.
    private func startApiservers(_ bench: Bench, _ profile: NodeProfile) throws -> [Apiserver] {
        var request = RangeRequest()
        request.key = Data(profile.prefix)
        let present: RangeResponse = try bench.ask(.range, request)
        return (0..<Self.apiservers).map { place in
            Apiserver(
                bench.channels[place], profile, after: present.header.revision, period: period.value,
                delay: period.value * (2 * place + 1) / (2 * Self.apiservers))
        }
    }

    private func measure(
        _ bench: Bench, _ workload: NodeWorkload, rate: Double, beside apiservers: [Apiserver]
    ) throws -> LoadResult {
        let time = duration?.value ?? period.value * 10
        var plan = LoadPlan()
        (plan.clients, plan.rate, plan.duration) = (bench.options.clients, rate, time)
        plan.reconnects = true
        let compaction = PeriodicCompaction(
            bench.channels[0], every: period.value, keeping: Int64(rate * (period.value / .seconds(1))))
        let endpoints = try Endpoint.list(bench.options.endpoints)
        let meter = SizeMeter(
            bench.session, endpoints, security: try bench.options.tls.context(endpoints, for: "http/1.1"),
            pids: bench.options.pids, duration: time)
        let date = utcTimestamp()
        var result = bench.run(workload, plan) { _ in
            for apiserver in apiservers { apiserver.tick() }
            compaction.tick()
            meter.tick()
        }
        result.sizes = meter.samples.filter { !$0.bytes.isEmpty }
        result.origin = (
            meter.versions.isEmpty ? "unknown" : meter.versions.sorted().joined(separator: ", "), date
        )
        return result
    }
}
