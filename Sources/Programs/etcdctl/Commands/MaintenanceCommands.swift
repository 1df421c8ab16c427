import EtcdAPI
import EtcdClient
import Telemetry
import Terminal
import Wire

extension Etcdctl {
    static let alarm = Command(
        use: "alarm <subcommand>", short: "Alarm related commands", group: .maintenance,
        commands: [disarmAlarms, listAlarms])

    private static let listAlarms = Command(use: "list", short: "Lists all alarms") { invocation in
        var invocation = invocation
        try invocation.expect(0, "alarm list command accepts no arguments")
        let (client, printer) = try await invocation.connect()
        let response: AlarmResponse = try await client.ask(.alarm, AlarmRequest())
        try printer.print(response)
    }

    private static let disarmAlarms = Command(use: "disarm", short: "Disarms all alarms") { invocation in
        var invocation = invocation
        try invocation.expect(0, "alarm disarm command accepts no arguments")
        let (client, printer) = try await invocation.connect()
        let active: AlarmResponse = try await client.ask(.alarm, AlarmRequest())
        var disarmed = AlarmResponse()
        for alarm in active.alarms {
            var request = AlarmRequest()
            request.action = .deactivate
            request.memberID = alarm.memberID
            request.alarm = alarm.alarm
            let response: AlarmResponse = try await client.ask(.alarm, request)
            disarmed.alarms += response.alarms
        }
        try printer.print(disarmed)
    }

    static let moveLeader = Command(
        use: "move-leader <transferee-member-id>",
        short: "Transfers leadership to another etcd cluster member.", group: .maintenance
    ) { invocation in
        var invocation = invocation
        try invocation.expect(1, "move-leader command needs 1 argument")
        var request = MoveLeaderRequest()
        request.targetID = try memberNumber(invocation.arguments[0], "%")
        let (configuration, printer) = try await invocation.prepare()
        for endpoint in configuration.endpoints {
            var own = configuration
            own.endpoints = [endpoint]
            let client = try await Invocation.client(own)
            let status: StatusResponse = try await client.ask(.status, StatusRequest())
            guard status.leader == status.header.memberID else { continue }
            let response: MoveLeaderResponse = try await client.ask(.moveLeader, request)
            let (from, to) = (String(status.leader, radix: 16), String(request.targetID, radix: 16))
            return try printer.print(
                Done(response, "Leadership transferred from \(from) to \(to)", hasFields: false))
        }
        throw Exit.badArguments(
            "no leader endpoint given at \(goList(configuration.endpoints))")
    }

    static let downgrade = Command(
        use: "downgrade <TARGET_VERSION>", short: "Downgrade related commands", group: .maintenance,
        commands: [
            downgradeStep(
                "validate <TARGET_VERSION>", "Validate downgrade capability before starting downgrade",
                .validate),
            downgradeStep("enable <TARGET_VERSION>", "Start a downgrade action to cluster", .enable),
            downgradeStep("cancel", "Cancel the ongoing downgrade action to cluster", .cancel),
        ])

    private static func downgradeStep(
        _ use: String, _ short: String, _ action: DowngradeRequest.DowngradeAction
    ) -> Command {
        Command(use: use, short: short) { invocation in
            var invocation = invocation
            var request = DowngradeRequest()
            request.action = action
            if action != .cancel {
                if invocation.arguments.isEmpty { throw Exit.badArguments("TARGET_VERSION not provided") }
                try invocation.expect(1, "too many arguments")
                request.version = invocation.text(0)
                if request.version.isEmpty { throw Exit.badArguments("target version not provided") }
            }
            let (client, printer) = try await invocation.connect()
            let response: DowngradeResponse = try await client.ask(.downgrade, request)
            try printer.print(Downgraded(response: response, action: action))
        }
    }

    static let raiseVersion = Command(
        use: "raise-version", short: "Raises the version of the cluster, which closes the way back to etcd",
        long: """
            A cluster keeps the version that it had under etcd, under an earlier release or after a
            downgrade, so that its members can go back. This raises it to the version of their program.

            Every member must be running, and must run this release of swift-etcd.
            """,
        group: .maintenance
    ) { invocation in
        var invocation = invocation
        try invocation.expect(0, "raise-version accepts no arguments")
        var request = DowngradeRequest()
        request.action = .raise
        let (client, printer) = try await invocation.connect()
        let response: DowngradeResponse
        do throws(EtcdError) { response = try await client.ask(.downgrade, request) } catch {
            guard error.code == .unimplemented || "\(error)".hasSuffix("unknown method") else { throw error }
            throw Exit(
                .error,
                "cannot raise the cluster version: the member that was asked runs etcd or an earlier release "
                    + "of swift-etcd (`etcdctl doctor` tells which members are left)")
        }
        try printer.print(Downgraded(response: response, action: .raise))
    }

    private static let wholeCluster = Flag(
        "cluster", false, "use all endpoints from the cluster member list")
    private static let dataDirectory = Flag(
        "data-dir", [UInt8](), "defragments a data directory that no etcd is using (as `etcdutl defrag`)")

    static let defragment = Command(
        use: "defrag", short: "Defragments the storage of the etcd members with given endpoints",
        group: .maintenance, flags: [wholeCluster, dataDirectory]
    ) { invocation in
        var invocation = invocation
        if !invocation[dataDirectory].isEmpty {
            return try OfflineForm.run(["defrag", "--data-dir=" + invocation.text(dataDirectory)])
        }
        let (configuration, _) = try await invocation.prepare()
        let timeout = invocation.isGiven(GlobalFlags.commandTimeout) ? configuration.timeout : nil
        var hasFailed = false
        // One after the other: a member serves nobody meanwhile.
        for endpoint in try await invocation.members(configuration) {
            let start = ContinuousClock.now
            do throws(EtcdError) {
                var own = configuration
                own.endpoints = [endpoint]
                try await rewrite(try Client(own), endpoint, timeout)
                let took = (ContinuousClock.now - start).goText
                print("Finished defragmenting etcd member[\(endpoint)]. took \(took)")
            } catch {
                hasFailed = true
                report("Failed to defragment etcd member[\(endpoint)] (\(error))")
            }
        }
        if hasFailed { throw Exit(.error, nil) }
    }

    /// Takes as long as it takes, if the member answers at all.
    private static func rewrite(
        _ client: Client, _ endpoint: String, _ timeout: Duration?
    ) async throws(EtcdError) {
        let status: StatusResponse = try await client.ask(.status, StatusRequest())
        let size = sizeText(UInt64(max(0, status.dbSize)))
        let showing = Task {
            let bar = ProgressBar("defragmenting \(endpoint)", total: 0, isQuiet: false)
            bar.restart(prelude: "a database of \(size)")
            while !Task.isCancelled {
                await client.rest(.milliseconds(100))
                bar.update(0)
            }
            bar.finish()
        }
        do throws(EtcdError) {
            try await client.defragment(timeout: timeout)
            showing.cancel()
            await showing.value
        } catch {
            showing.cancel()
            await showing.value
            throw error
        }
    }
}

/// Prints a line on standard output at once.
func print(_ text: String) { Output.standard().line(text) }
