import Doctor
import EtcdAPI
import EtcdClient
import FoundationEssentials
import Telemetry
import Terminal

extension Etcdctl {
    static let endpoint = Command(
        use: "endpoint <subcommand>", short: "Endpoint related commands", group: .maintenance,
        sharedFlags: [wholeCluster], commands: [endpointHealth, endpointStatus, endpointHash])

    private static let wholeCluster = Flag(
        "cluster", false, "use all endpoints from the cluster member list")

    private static let endpointHealth = Command(
        use: "health", short: "Checks the healthiness of endpoints specified in `--endpoints` flag"
    ) { invocation in
        var invocation = invocation
        let (configuration, printer) = try await invocation.prepare()
        let endpoints = try await invocation.members(configuration)
        let healths = await endpoints.askEach(configuration) { client async throws(EtcdError) in
            try await health(client)
        }
        let answers = healths.map { endpoint, result in
            switch result {
            case .success(let health):
                EndpointHealth(endpoint: endpoint, took: health.took, error: health.error)
            case .failure(let error): EndpointHealth(endpoint: endpoint, took: nil, error: "\(error)")
            }
        }
        try printer.print(EndpointHealths(endpoints: answers))
        if answers.contains(where: { $0.error != nil }) { throw Exit(.error, "unhealthy cluster") }
    }

    /// A member is healthy if it gets an answer from the cluster and has no alarm.
    private static func health(_ client: Client) async throws(EtcdError) -> (took: Duration, error: String?) {
        var request = RangeRequest()
        request.key = Data("health".utf8)
        let start = ContinuousClock.now
        do throws(EtcdError) {
            let _: RangeResponse = try await client.ask(.range, request)
        } catch {
            error.reportTLSFailure()
            // Who must not read the key was told so by the cluster.
            if error.code != .permissionDenied { return (ContinuousClock.now - start, "\(error)") }
        }
        let took = ContinuousClock.now - start
        do throws(EtcdError) {
            let response: AlarmResponse = try await client.ask(.alarm, AlarmRequest())
            let alarms = response.alarms.map { "\($0.alarm.text) " }.joined()
            return (took, alarms.isEmpty ? nil : "Active Alarm(s): " + alarms)
        } catch {
            return (took, error.code == .permissionDenied ? nil : "Unable to fetch the alarm list")
        }
    }

    private static let endpointStatus = Command(
        use: "status", short: "Prints out the status of endpoints specified in `--endpoints` flag",
        long: """
            Prints the status of each endpoint. In the simple format it is a line with the columns of the
            table (--write-out=table).
            """
    ) { invocation in
        var invocation = invocation
        let (configuration, printer) = try await invocation.prepare()
        let endpoints = try await invocation.members(configuration)
        let statuses = await endpoints.askEach(configuration) {
            client async throws(EtcdError) -> StatusResponse in
            try await client.ask(.status, StatusRequest())
        }
        let found = statuses.answered { "Failed to get the status of endpoint \($0) (\($1))" }
        try printer.print(EndpointStatuses(endpoints: found))
        if found.count < statuses.count { throw Exit(.error, nil) }
    }

    private static let revision = Flag("rev", Int64(0), "maximum revision to hash (default: latest revision)")

    private static let endpointHash = Command(
        use: "hashkv", short: "Prints the KV history hash for each endpoint in --endpoints", flags: [revision]
    ) { invocation in
        var invocation = invocation
        let (configuration, printer) = try await invocation.prepare()
        let endpoints = try await invocation.members(configuration)
        var request = HashKVRequest()
        request.revision = invocation[revision]
        let asked = request
        let hashes = await endpoints.askEach(configuration) {
            client async throws(EtcdError) -> HashKVResponse in
            try await client.ask(.hashKV, asked)
        }
        let found = hashes.answered { "Failed to get the hash of endpoint \($0) (\($1))" }
        try printer.print(EndpointHashes(endpoints: found))
        if found.count < hashes.count { throw Exit(.error, nil) }
    }
}

extension Invocation {
    /// The endpoints given, or those of all members with `--cluster`.
    func members(_ configuration: Configuration) async throws -> [String] {
        guard self[Flag("cluster", false, "")] else { return configuration.endpoints }
        let client = try await Self.client(configuration)
        do throws(EtcdError) {
            let response: MemberListResponse = try await client.ask(.memberList, MemberListRequest())
            return response.members.flatMap(\.clientUrls)
        } catch {
            throw Exit(.error, "failed to fetch endpoints from etcd cluster member list: \(error)")
        }
    }
}

extension Array {
    /// Those who answered; of the others `complaint` is reported.
    func answered<Answer>(
        _ complaint: (String, EtcdError) -> String
    ) -> [(endpoint: String, answer: Answer)]
    where Element == (endpoint: String, result: Result<Answer, EtcdError>) {
        compactMap { endpoint, result in
            switch result {
            case .success(let answer): return (endpoint: endpoint, answer: answer)
            case .failure(let error):
                error.reportTLSFailure()
                report(complaint(endpoint, error))
                return nil
            }
        }
    }
}

extension EtcdError {
    /// A timeout would suggest that the member is down, when only a certificate is wrong.
    fileprivate func reportTLSFailure() {
        guard let reason = connectionFailure, reason.split(separator: " ").contains("tls:") else { return }
        report("warning: \(reason)")
    }
}
