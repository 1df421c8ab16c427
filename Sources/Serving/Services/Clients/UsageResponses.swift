import EtcdAPI
import FoundationEssentials
import HTTP
import Invariants
import MVCC
import Scheduling
import SwiftProtobuf

extension ClientsResponse {
    /// Adds up what the event loops have published.
    init(_ context: ServicesContext) {
        self.init()
        let loops = context.metrics.loops
        inflightBytes = Int64(loops.reduce(0) { $0 + $1.inflightBytes })
        inflightBytesMax = Int64(context.limits.serving.budgetBytes * loops.count)
        let reports = loops.flatMap(\.busiest).sorted { $0.recent.time.value < $1.recent.time.value }
        var rows: [ClientName: ClientRow] = [:]
        for report in reports { rows[report.name, default: ClientRow()].add(report) }
        let sorted = rows.values.sorted { ($0.weight, $0.total.seconds) > ($1.weight, $1.total.seconds) }
        clients = Array(sorted.prefix(ClientLedger.clientsMax))
        damagedKeys = context.keyspace.damagedKeys.map { damaged in
            .with {
                ($0.key, $0.revision) = (Data(damaged.key ?? []), damaged.revision.main)
                $0.isPresent = context.keyspace.isPresent(damaged)
            }
        }
    }
}

extension ClientRow {
    /// The memory of a watch, about.
    private static let watchBytes: Int64 = 400
    /// So much memory weighs as much as one processor.
    private static let processorBytes = Double(64 << 20)

    /// Leaked watches and unread answers take no time, so memory counts too.
    fileprivate var weight: Double {
        perSecond.seconds + Double(inflightBytes + watches * Self.watchBytes) / Self.processorBytes
    }

    /// The address is that of the last report.
    fileprivate mutating func add(_ report: ClientReport) {
        kind = report.name.kind.rawValue
        name = Data(report.name.bytes)
        remote = report.remote
        connections += Int64(report.connections)
        watches += Int64(report.watches)
        inflightBytes += Int64(report.heldBytes)
        total.add(report.total, over: 1)
        perSecond.add(report.recent, over: max(1, report.recentTime / .seconds(1)))
    }
}

extension ClientCounts {
    fileprivate mutating func add(_ usage: ClientUsage, over divisor: Double) {
        seconds += usage.time.value / 1e9 / divisor
        calls += Double(usage.calls) / divisor
        receivedBytes += Double(usage.receivedBytes) / divisor
        sentBytes += Double(usage.sentBytes) / divisor
        refusals += Double(usage.refusals) / divisor
    }
}

extension PrefixesResponse {
    init(_ rows: [PrefixCensus.Row]) {
        self.init()
        prefixes = rows.map { row in
            .with {
                ($0.prefix, $0.keys, $0.bytes, $0.writes) = (
                    Data(row.prefix), row.keys, row.bytes, row.writes
                )
            }
        }
    }
}
