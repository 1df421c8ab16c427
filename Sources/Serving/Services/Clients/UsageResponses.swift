import EtcdAPI
import FoundationEssentials
import HTTP
import Invariants
import MVCC
import Net
import Scheduling
import Store
import SwiftProtobuf
import Telemetry

extension ClientsResponse {
    /// Adds up what the event loops have published.
    init(_ request: ClientsRequest, for asker: UsageAsker, at remote: String, _ context: ServicesContext) {
        self.init()
        let loops = context.metrics.loops
        inflightBytes = Int64(loops.reduce(0) { $0 + $1.inflightBytes })
        inflightBytesMax = Int64(context.limits.serving.budgetBytes * loops.count)
        let reports = loops.flatMap(\.busiest).sorted { $0.recent.time.value < $1.recent.time.value }
        var rows: [ClientName: ClientRow] = [:]
        for report in reports where asker.maySee(report.name) {
            rows[report.name, default: ClientRow()].add(report)
        }
        let sorted = rows.values.sorted { ($0.weight, $0.total.seconds) > ($1.weight, $1.total.seconds) }
        clients = Array(sorted.prefix(ClientLedger.clientsMax))
        damagedKeys = context.keyspace.damagedKeys.filter { asker.mayRead($0.key) }.map { damaged in
            .with {
                ($0.key, $0.revision) = (Data(damaged.key ?? []), damaged.revision.main)
                $0.isPresent = context.keyspace.isPresent(damaged)
            }
        }
        holders = request.holdersOf.compactMap { HolderRow($0, for: asker, context) }
        if request.ageOf > 0, let age = context.revisionAges?.age(of: request.ageOf, at: context.leaseTime) {
            revisionAge = age / .seconds(1)
        }
        if asker.limits == nil, let failed = context.failedHandshakes {
            let now = context.clock().nanoseconds
            failedHandshakes = failed.recent(at: now).map { HandshakeRow($0, at: now, askedFrom: remote) }
        }
        guard request.withConnections else { return }
        connections = loops.flatMap(\.connections.listed).filter { asker.maySee($0.client) }.map(
            ConnectionRow.init)
        connectionCount = Int64(
            asker.limits == nil ? loops.reduce(0) { $0 + $1.connections.count } : connections.count)
    }

    /// Counts the leases by the user, the certificate and the host of their holder.
    mutating func countLeases(of lessor: Lessor, for asker: UsageAsker) {
        var byHolder: [ObjectIdentifier: (holder: LeaseHolder, row: LeaseOwnerRow)] = [:]
        var all = LeaseOwnerRow()
        lessor.forEachLease { holder, hasKeys in
            guard asker.maySee(user: holder?.user) else { return }
            all.add(1, keyless: hasKeys ? 0 : 1)
            guard let holder else { return }
            byHolder[ObjectIdentifier(holder), default: (holder, LeaseOwnerRow())].row.add(
                1, keyless: hasKeys ? 0 : 1)
        }
        var byClient: [CallerRow: LeaseOwnerRow] = [:]
        for (holder, row) in byHolder.values {
            var caller = CallerRow(holder)
            caller.remote = String(
                caller.remote[..<(caller.remote.lastIndex(of: ":") ?? caller.remote.endIndex)])
            byClient[caller, default: .with { $0.caller = caller }].add(row.leases, keyless: row.keyless)
        }
        leases = all
        leaseOwners = Array(byClient.values.sorted { $0.leases > $1.leases }.prefix(ClientLedger.clientsMax))
    }
}

extension HandshakeRow {
    fileprivate init(_ row: FailedHandshakes.Row, at now: Int64, askedFrom remote: String) {
        self.init()
        (host, cause, error, count) = (row.host, row.cause.rawValue, row.error, row.count)
        secondsAgo = Double(now - row.last) / 1e9
        isOfAsker = remote.hasPrefix("\(host):") || remote.hasPrefix("[\(host)]:")
    }
}

extension LeaseOwnerRow {
    fileprivate mutating func add(_ count: Int64, keyless: Int64) {
        leases += count
        self.keyless += keyless
    }
}

extension CallerRow {
    fileprivate init(_ holder: LeaseHolder) {
        self.init()
        (user, certificate, remote) = (Data(holder.user), Data(holder.certificate), holder.remote)
    }
}

extension HolderRow {
    /// Who may read the keys of another user's lease gets the address of its holder, and no name.
    fileprivate init?(_ id: Int64, for asker: UsageAsker, _ context: ServicesContext) {
        guard let (holder, age) = context.lessor.holder(of: id, at: context.leaseTime) else { return nil }
        self.init()
        (lease, caller, secondsAgo) = (id, CallerRow(holder), age / .seconds(1))
        if asker.maySee(user: holder.user) { return }
        guard context.lessor.keyCount(of: id) > 0,
            (try? asker.limits?.permissions.check(.read, keysOf: id, context.lessor)) != nil
        else { return nil }
        (caller.user, caller.certificate) = (Data(), Data())
    }
}

extension ConnectionRow {
    fileprivate init(_ report: ConnectionReport) {
        self.init()
        caller.user = Data(report.client.kind == .user ? report.client.bytes : [])
        (caller.certificate, caller.remote) = (Data(report.commonName ?? []), report.remote)
        (calls, watches) = (Int64(report.calls), Int64(report.watches))
        guard let security = report.security else { return }
        (issuer, expiry) = (security.issuer, security.expiry ?? 0)
        (refusal, formerAuthority) = (security.refusal ?? "", security.formerAuthority ?? "")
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
                $0.historyBytes = row.historyBytes
            }
        }
    }
}
