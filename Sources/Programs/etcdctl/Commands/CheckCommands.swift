import Doctor
import EtcdAPI
import EtcdClient
import FoundationEssentials
import Glibc
import Terminal

/// How hard a check works.
private struct Workload {
    /// Writes a second, for how many clients; and how many keys the check of the memory writes.
    let rate: Int
    let clients: Int
    let keys: Int

    static func named(_ name: String) throws(Exit) -> Workload {
        switch name {
        case "s", "small": Workload(rate: 150, clients: 50, keys: 10_000)
        case "m", "medium": Workload(rate: 1000, clients: 200, keys: 100_000)
        case "l", "large": Workload(rate: 8000, clients: 500, keys: 1_000_000)
        case "xl", "xLarge": Workload(rate: 15_000, clients: 1000, keys: 3_000_000)
        default: throw Exit(.badFeature, "unknown load option \(name)")
        }
    }
}

private enum CheckFlags {
    static let load = Flag(
        "load", Array("s".utf8),
        "The check's workload model. Accepted workloads: s(small), m(medium), l(large), xl(xLarge)")
    static let compacts = Flag(
        "auto-compact", false, "Compact storage with last revision after test is finished.")
    static let defragments = Flag("auto-defrag", false, "Defragment storage after test is finished.")

    static func prefix(_ name: String) -> Flag<[UInt8]> {
        Flag("prefix", Array("/etcdctl-check-\(name)/".utf8), "The prefix for writing the check's keys.")
    }
}

extension Etcdctl {
    static let check = Command(
        use: "check <subcommand>", short: "commands for checking properties of the etcd cluster",
        group: .utility,
        commands: [checkPerformance, checkDatascale])

    private static let seconds = 60
    private static let performancePrefix = CheckFlags.prefix("perf")
    private static let datascalePrefix = CheckFlags.prefix("datascale")

    private static let checkPerformance = Command(
        use: "perf [options]", short: "Check the performance of the etcd cluster",
        flags: [CheckFlags.load, performancePrefix, CheckFlags.compacts, CheckFlags.defragments]
    ) { invocation in
        var invocation = invocation
        let load = try Workload.named(invocation.text(CheckFlags.load))
        let (client, _) = try await invocation.connect()
        let prefix = invocation[performancePrefix]
        try await expectNothing(prefix, client, quote: "'")
        let run = CheckRun(
            client, prefix: prefix, keyBytes: 256, valueBytes: 1024, count: load.rate * seconds,
            rate: load.rate,
            clients: load.clients)
        let report = await run.finish("writing")
        try await cleanUp(prefix, client, invocation)
        let passes = [
            say(
                Double(report.rate) / Double(load.rate) > 0.9,
                "Throughput is \(report.rate) writes/s", "FAIL: Throughput too low: \(report.rate) writes/s"),
            say(
                report.slowest <= 0.5,
                "Slowest request took \(report.slowest.sixDigits)s",
                "Slowest request took too long: \(report.slowest.sixDigits)s"),
            say(
                report.deviation <= 0.1,
                "Stddev is \(report.deviation.sixDigits)s",
                "Stddev too high: \(report.deviation.sixDigits)s"),
        ]
        let isFine = !complain(report.errors) && !passes.contains(false)
        print(isFine ? "PASS" : "FAIL")
        if !isFine { throw Exit(.error, nil) }
    }

    private static func say(_ passes: Bool, _ text: String, _ complaint: String) -> Bool {
        print(passes ? "PASS: " + text : complaint)
        return passes
    }

    private static let checkDatascale = Command(
        use: "datascale [options]",
        short: "Check the memory usage of holding data for different workloads on a given server endpoint.",
        long:
            "Writes keys through the first endpoint given, and reads from its metrics how its memory grows.",
        flags: [CheckFlags.load, datascalePrefix, CheckFlags.compacts, CheckFlags.defragments]
    ) { invocation in
        var invocation = invocation
        let load = try Workload.named(invocation.text(CheckFlags.load))
        let (client, _) = try await invocation.connect()
        let prefix = invocation[datascalePrefix]
        try await expectNothing(prefix, client)
        let before = try await memory(client, "before")
        print(
            "Start data scale check for work load [\(load.keys) key-value pairs, 1024 bytes per key-value, "
                + "\(load.clients) concurrent clients].")
        let run = CheckRun(
            client, prefix: prefix, keyBytes: 512, valueBytes: 512, count: load.keys, rate: nil,
            clients: load.clients)
        let report = await run.finish("writing")
        let after = try await memory(client, "after")
        try await cleanUp(prefix, client, invocation)
        if complain(report.errors) { throw Exit(.error, nil) }
        let hundredths = Int((after - before) / 1_048_576 * 100)
        let digits = String(100 + abs(hundredths) % 100).dropFirst()
        print(
            "PASS: Approximate system memory used : \(hundredths / 100).\(digits) MB."
        )
    }

    private static func memory(_ client: Client, _ moment: String) async throws -> Double {
        let page = try? await client.page("/metrics")
        let metrics = Metrics(page?.text ?? "")
        if let bytes = metrics.value("process_resident_memory_bytes"), bytes > 0 { return bytes }
        print("FAIL: Could not read process_resident_memory_bytes \(moment) the put operations.")
        throw Exit(.error, nil)
    }

    private static func expectNothing(_ prefix: [UInt8], _ client: Client, quote: String = "") async throws {
        guard try await client.get(.prefix(Bytes(prefix)), limit: 1).isEmpty else {
            let name = String(decoding: prefix, as: UTF8.self)
            throw Exit(
                .invalidInput,
                "prefix \"\(name)\" has keys. "
                    + "Delete with \(quote)etcdctl del --prefix \(name)\(quote) first")
        }
    }

    private static func complain(_ errors: [String: Int]) -> Bool {
        if errors.isEmpty { return false }
        print("FAIL: too many errors")
        for (error, count) in errors.sorted(by: { $0.key < $1.key }) {
            print("FAIL: ERROR(\(error)) -> \(count)")
        }
        return true
    }

    private static func cleanUp(_ prefix: [UInt8], _ client: Client, _ invocation: Invocation) async throws {
        let deleted = try await client.delete(.prefix(Bytes(prefix)))
        if invocation[CheckFlags.compacts] {
            print("Compacting with revision \(deleted.revision)")
            try await client.compact(to: deleted.revision, isPhysical: true)
            print("Compacted with revision \(deleted.revision)")
        }
        guard invocation[CheckFlags.defragments] else { return }
        for endpoint in client.endpoints {
            print("Defragmenting \"\(endpoint)\"")
            try await client.only(endpoint).defragment()
            print("Defragmented \"\(endpoint)\"")
        }
    }
}

extension Double {
    /// As Go's `%f`.
    fileprivate var sixDigits: String {
        let millionths = Int((self * 1_000_000).rounded())
        let digits = String(1_000_000 + millionths % 1_000_000).dropFirst()
        return "\(millionths / 1_000_000).\(digits)"
    }
}
