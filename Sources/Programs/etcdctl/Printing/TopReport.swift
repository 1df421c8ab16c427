import Doctor
import EtcdAPI
import EtcdClient
import FoundationEssentials
import Notation
import Terminal
import Wire

/// What `etcdctl top` shows at one moment.
struct TopReport {
    private(set) var members: [(endpoint: String, usage: ClientsResponse)] = []
    private(set) var prefixes: [PrefixRow] = []
    /// A line for each call that has failed.
    private(set) var failures: [String] = []
    private let listsConnections: Bool

    /// Asks each member for its clients, and the first that answers for the prefixes, which all have in
    /// common. Without a `request` it asks for the connections instead.
    init(asking clients: [Client], _ request: PrefixesRequest?, limit: Int) async {
        listsConnections = request == nil
        var question = ClientsRequest()
        (question.withConnections, question.withLeases) = (listsConnections, !listsConnections)
        for client in clients {
            let endpoint = client.endpoints[0]
            do throws(EtcdError) {
                var usage: ClientsResponse = try await client.ask(.clients, question)
                usage.clients = Array(usage.clients.prefix(limit))
                usage.leaseOwners = Array(usage.leaseOwners.prefix(limit))
                let ranked = usage.connections.map { (rank: ($0.trouble == nil ? 0 : 1, $0.calls), row: $0) }
                usage.connections = ranked.sorted { $0.rank > $1.rank }.prefix(limit).map(\.row)
                usage.failedHandshakes = Array(usage.failedHandshakes.prefix(limit))
                members.append((endpoint, usage))
                guard let request, prefixes.isEmpty else { continue }
                let answer: PrefixesResponse = try await client.ask(.prefixes, request)
                prefixes = Array(answer.prefixes.prefix(limit))
            } catch {
                failures.append(usageFailure(at: endpoint, error))
            }
        }
    }
}

func usageFailure(at endpoint: String, _ error: EtcdError) -> String {
    let reason =
        error.code == .unimplemented ? "it is a proxy, or a server that does not count it" : "\(error)"
    return "Failed to get the usage of endpoint \(endpoint) (\(reason))".oneLine
}

extension TopReport: Answer {
    private static let clientColumns = [
        "CLIENT", "BUSIEST FROM", "TIME", "CALLS/S", "IN/S", "OUT/S", "CONNS", "WATCHES", "MEMORY", "REFUSED",
    ]

    func writeSimple(_ printer: Printer) { writeTable(printer) }

    func writeTable(_ printer: Printer) {
        if listsConnections { return writeConnections(printer) }
        for (endpoint, usage) in members {
            let memory = "\(size(usage.inflightBytes)) of \(size(usage.inflightBytesMax))"
            printer.line("\(endpoint.oneLine): \(memory) in flight")
            printer.line(Table(Self.clientColumns, usage.clients.map(cells)).text)
            write(usage.failedHandshakes, printer)
            if usage.leaseOwners.isEmpty { continue }
            let owners = usage.leaseOwners.map { [$0.caller.text, "\($0.leases)", "\($0.keyless)"] }
            printer.line(Table(["LEASES OF", "LEASES", "WITHOUT KEYS"], owners).text)
        }
        if let all = members.first?.usage.leases, all.leases > 0 {
            printer.line("\(counted(Int(all.leases), "lease")) in the cluster, \(all.keyless) without keys")
        }
        if prefixes.isEmpty { return }
        let rows = prefixes.map { row in
            [
                row.prefix.isEmpty ? "all keys" : goQuoted(row.prefix), "\(row.keys)", size(row.bytes),
                "\(row.writes)", size(row.historyBytes),
            ]
        }
        printer.line(Table(["PREFIX", "KEYS", "SIZE", "WRITES", "HISTORY"], rows).text)
    }

    private func writeConnections(_ printer: Printer) {
        func name(_ bytes: some Collection<UInt8>) -> String { bytes.isEmpty ? "" : goQuoted(bytes) }
        for (endpoint, usage) in members {
            printer.line("\(endpoint.oneLine): \(counted(Int(usage.connectionCount), "connection"))")
            let rows = usage.connections.map { row in
                [
                    row.caller.remote.oneLine, name(row.caller.user), name(row.caller.certificate),
                    name(row.issuer.utf8), row.expiryText, "\(row.calls)", "\(row.watches)",
                ]
            }
            printer.line(
                Table(["FROM", "USER", "CERTIFICATE", "ISSUER", "EXPIRES", "CALLS", "WATCHES"], rows).text)
            for row in usage.connections {
                if let trouble = row.trouble { printer.line("\(row.caller.text) \(trouble)") }
            }
            write(usage.failedHandshakes, printer)
            if case let rest = Int(usage.connectionCount) - rows.count, rest > 0 {
                printer.line("and \(rest) more; --limit=0 lists all that are known")
            }
        }
    }

    private func write(_ failed: [HandshakeRow], _ printer: Printer) {
        if failed.isEmpty { return }
        let rows = failed.map {
            [$0.host.oneLine, "\($0.count)", "\(whole($0.secondsAgo)) s ago", $0.error.oneLine]
        }
        printer.line(Table(["CANNOT CONNECT", "TRIES", "LAST", "ERROR"], rows).text)
    }

    private func cells(_ client: ClientRow) -> [String] {
        let rate = client.perSecond
        return [
            client.title, client.remote, client.load, "\(whole(rate.calls))", size(whole(rate.receivedBytes)),
            size(whole(rate.sentBytes)), "\(client.connections)", "\(client.watches)",
            size(client.inflightBytes),
            "\(whole(client.total.refusals))",
        ]
    }

    private func size(_ bytes: Int64) -> String { sizeText(UInt64(clamping: bytes)) }

    func writeFields(_ json: inout JSONWriter) {
        json.array("members", members) { json, member in
            json.object { json in
                json.text("endpoint", member.endpoint)
                json.number("inflightBytes", member.usage.inflightBytes)
                json.number("inflightBytesMax", member.usage.inflightBytesMax)
                json.array("clients", member.usage.clients) { json, client in
                    json.object { client.write(&$0) }
                }
                json.array("failedHandshakes", omitEmpty: member.usage.failedHandshakes) { json, row in
                    json.object { row.write(&$0) }
                }
                if listsConnections {
                    json.number("connectionCount", member.usage.connectionCount)
                    json.array("connections", member.usage.connections) { json, row in
                        json.object { row.write(&$0) }
                    }
                } else {
                    json.object("leases") { member.usage.leases.write(&$0) }
                    json.array("leaseOwners", member.usage.leaseOwners) { json, row in
                        json.object { row.write(&$0) }
                    }
                }
            }
        }
        json.array("prefixes", prefixes) { json, row in
            json.object { json in
                json.text("prefix", String(decoding: row.prefix, as: UTF8.self))
                json.base64("prefixBase64", Array(row.prefix))
                json.number("keys", row.keys)
                json.number("bytes", row.bytes)
                json.number("writes", row.writes)
                json.number("historyBytes", row.historyBytes)
            }
        }
    }
}

extension CallerRow {
    func write(_ json: inout JSONWriter) {
        json.text("user", omitEmpty: String(decoding: user, as: UTF8.self))
        json.text("certificate", omitEmpty: String(decoding: certificate, as: UTF8.self))
        json.text("remote", omitEmpty: remote)
    }
}

extension ConnectionRow {
    fileprivate var expiryText: String {
        expiry == 0 ? "" : Dates.text(expiry &* 1_000_000, places: 0)
    }

    fileprivate func write(_ json: inout JSONWriter) {
        caller.write(&json)
        json.text("issuer", omitEmpty: issuer)
        json.text("expiry", omitEmpty: expiryText)
        json.text("trouble", omitEmpty: trouble ?? "")
        json.number("calls", calls)
        json.number("watches", watches)
    }
}

extension HandshakeRow {
    fileprivate func write(_ json: inout JSONWriter) {
        json.text("host", host)
        json.text("cause", cause)
        json.text("error", error)
        json.number("count", count)
        json.number("secondsAgo", whole(secondsAgo))
    }
}

extension LeaseOwnerRow {
    fileprivate func write(_ json: inout JSONWriter) {
        caller.write(&json)
        json.number("leases", leases)
        json.number("withoutKeys", keyless)
    }
}

extension ClientRow {
    fileprivate func write(_ json: inout JSONWriter) {
        json.text("kind", kind)
        json.text("name", String(decoding: name, as: UTF8.self))
        json.text("remote", remote)
        json.number("connections", connections)
        json.number("watches", watches)
        json.number("inflightBytes", inflightBytes)
        for (name, counts) in [("perSecond", perSecond), ("total", total)] {
            json.object(name) { json in
                json.number("microseconds", whole(counts.seconds * 1e6))
                json.number("calls", whole(counts.calls))
                json.number("receivedBytes", whole(counts.receivedBytes))
                json.number("sentBytes", whole(counts.sentBytes))
                json.number("refusals", whole(counts.refusals))
            }
        }
    }
}
