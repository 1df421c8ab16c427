import EtcdAPI
import EtcdClient
import Terminal

extension Etcdctl {
    static let lease = Command(
        use: "lease <subcommand>", short: "Lease related commands", group: .kv,
        commands: [grantLease, revokeLease, leaseTimeToLive, listLeases, keepLeaseAlive])

    private static let grantLease = Command(use: "grant <ttl>", short: "Creates leases") { invocation in
        var invocation = invocation
        try invocation.expect(1, "lease grant command needs TTL argument")
        var request = LeaseGrantRequest()
        do throws(FlagProblem) { request.ttl = try Int64.decimal(invocation.arguments[0]) } catch {
            throw Exit.badArguments("bad TTL (\(error.description))")
        }
        let (client, printer) = try await invocation.connect()
        do {
            let response: LeaseGrantResponse = try await client.ask(.leaseGrant, request)
            try printer.print(response)
        } catch let error as EtcdError {
            throw Exit(.error, "failed to grant lease (\(error))")
        }
    }

    private static let revokeLease = Command(use: "revoke <leaseID>", short: "Revokes leases") { invocation in
        var invocation = invocation
        try invocation.expect(1, "lease revoke command needs 1 argument")
        var request = LeaseRevokeRequest()
        request.id = try leaseArgument(invocation)
        let (client, printer) = try await invocation.connect()
        do {
            let response: LeaseRevokeResponse = try await client.ask(.leaseRevoke, request)
            try printer.print(Done(response, "lease \(leaseText(request.id)) revoked"))
        } catch let error as EtcdError {
            throw Exit(.error, "failed to revoke lease (\(error))")
        }
    }

    private static let keys = Flag("keys", false, "Get keys attached to this lease")

    private static let leaseTimeToLive = Command(
        use: "timetolive <leaseID> [options]", short: "Get lease information", flags: [keys]
    ) { invocation in
        var invocation = invocation
        try invocation.expect(1, "lease timetolive command needs lease ID as argument")
        var request = LeaseTimeToLiveRequest()
        request.id = try leaseArgument(invocation)
        request.keys = invocation[keys]
        let (client, printer) = try await invocation.connect()
        let response: LeaseTimeToLiveResponse = try await reached { () async throws(EtcdError) in
            try await client.ask(.leaseTimeToLive, request)
        }
        try printer.print(TimeToLive(response: response, showsKeys: request.keys))
    }

    private static let listLeases = Command(use: "list", short: "List all active leases") { invocation in
        var invocation = invocation
        let (client, printer) = try await invocation.connect()
        let response: LeaseLeasesResponse = try await reached { () async throws(EtcdError) in
            try await client.ask(.leaseLeases, LeaseLeasesRequest())
        }
        try printer.print(response)
    }

    private static let once = Flag(
        "once", false, "Resets the keep-alive time to its original value and exits immediately")

    private static let keepLeaseAlive = Command(
        use: "keep-alive [options] <leaseID>", short: "Keeps leases alive (renew)", flags: [once]
    ) { invocation in
        var invocation = invocation
        try invocation.expect(1, "lease keep-alive command needs lease ID as argument")
        var request = LeaseKeepAliveRequest()
        request.id = try leaseArgument(invocation)
        let (client, printer) = try await invocation.connect()
        while true {
            let request = request
            let response: LeaseKeepAliveResponse = try await reached { () async throws(EtcdError) in
                try await client.ask(.leaseKeepAlive, request)
            }
            if response.ttl > 0 {
                try printer.print(response)
                if invocation[once] { return }
                await client.rest(.seconds(response.ttl) / 3)
            } else if invocation[once] {
                throw Exit(.badConnection, "etcdserver: requested lease not found")
            } else {
                if printer.format == .simple {
                    printer.line("lease \(leaseText(request.id)) expired or revoked.")
                }
                return
            }
        }
    }

    private static func leaseArgument(_ invocation: Invocation) throws(Exit) -> Int64 {
        try leaseNumber(invocation.arguments[0], "bad lease ID arg (%), expecting ID in Hex")
    }

    /// For the commands that say with their status that nobody answered them.
    private static func reached<Response: Sendable>(
        _ ask: () async throws(EtcdError) -> Response
    ) async throws(Exit) -> Response {
        do throws(EtcdError) { return try await ask() } catch { throw Exit(.badConnection, "\(error)") }
    }
}
