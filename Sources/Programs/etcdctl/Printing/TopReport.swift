import Doctor
import EtcdAPI
import EtcdClient
import FoundationEssentials
import Terminal
import Wire

/// What `etcdctl top` shows at one moment.
struct TopReport {
    private(set) var members: [(endpoint: String, usage: ClientsResponse)] = []
    private(set) var prefixes: [PrefixRow] = []
    /// A line for each call that has failed.
    private(set) var failures: [String] = []

    /// Asks each member for its clients, and the first that answers for the prefixes, which all have in
    /// common.
    init(asking clients: [Client], _ request: PrefixesRequest, limit: Int) async {
        for client in clients {
            let endpoint = client.endpoints[0]
            do throws(EtcdError) {
                var usage: ClientsResponse = try await client.ask(.clients, ClientsRequest())
                usage.clients = Array(usage.clients.prefix(limit))
                members.append((endpoint, usage))
                guard prefixes.isEmpty else { continue }
                let answer: PrefixesResponse = try await client.ask(.prefixes, request)
                prefixes = Array(answer.prefixes.prefix(limit))
            } catch {
                let reason =
                    error.code == .unimplemented
                    ? "it is a proxy, or a server that does not count it" : "\(error)"
                failures.append("Failed to get the usage of endpoint \(endpoint) (\(reason))".oneLine)
            }
        }
    }
}

extension TopReport: Answer {
    private static let clientColumns = [
        "CLIENT", "BUSIEST FROM", "TIME", "CALLS/S", "IN/S", "OUT/S", "CONNS", "WATCHES", "MEMORY", "REFUSED",
    ]

    func writeSimple(_ printer: Printer) { writeTable(printer) }

    func writeTable(_ printer: Printer) {
        for (endpoint, usage) in members {
            let memory = "\(size(usage.inflightBytes)) of \(size(usage.inflightBytesMax))"
            printer.line("\(endpoint.oneLine): \(memory) in flight")
            printer.line(Table(Self.clientColumns, usage.clients.map(cells)).text)
        }
        if prefixes.isEmpty { return }
        let rows = prefixes.map { row in
            [
                row.prefix.isEmpty ? "all keys" : goQuoted(row.prefix), "\(row.keys)", size(row.bytes),
                "\(row.writes)",
            ]
        }
        printer.line(Table(["PREFIX", "KEYS", "SIZE", "WRITES"], rows).text)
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
            }
        }
        json.array("prefixes", prefixes) { json, row in
            json.object { json in
                json.text("prefix", String(decoding: row.prefix, as: UTF8.self))
                json.base64("prefixBase64", Array(row.prefix))
                json.number("keys", row.keys)
                json.number("bytes", row.bytes)
                json.number("writes", row.writes)
            }
        }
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
