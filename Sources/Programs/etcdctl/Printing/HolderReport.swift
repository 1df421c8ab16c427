import Doctor
import EtcdAPI
import EtcdClient
import FoundationEssentials
import Terminal
import Undo
import Wire

/// What `etcdctl top --holder` shows: from a key, a lock or a lease to the client that keeps it alive.
struct HolderReport {
    /// `role` is that in a lock or an election. A lease that was asked for by its id has no key.
    private typealias Row = (role: String?, key: Data, lease: Int64, created: Int64)

    /// A member tells the holders of so many leases.
    private static let rowsMax = 1024

    private let rows: [Row]
    private let holders: LeaseHolders

    var failures: [String] { holders.failures.map(usageFailure) }
    /// Whether the holder itself was found, whatever is known of those that wait.
    var isKnown: Bool { holders.rows[rows[0].lease] != nil }

    init(of subject: [UInt8], _ configuration: Configuration, limit: Int) async throws {
        if subject.isEmpty { throw Exit.badArguments("--holder needs a key, the name of a lock, or a lease") }
        rows = try await Self.rows(of: subject, try Client(configuration), limit: min(limit, Self.rowsMax))
        let since = rows[0].role == nil ? 0 : try await Self.acquisition(by: rows[0], configuration)
        holders = try await LeaseHolders(of: rows.map(\.lease), since: since, configuration)
    }

    /// A revision from which on the first of a queue has held it: that of its key, or the one at which the
    /// last key before it was deleted. If the history is compacted, it is the oldest that is left.
    private static func acquisition(by first: Row, _ configuration: Configuration) async throws -> Int64 {
        let keys = try LiveKeys(
            .prefix(Bytes(first.key.dropLast(hexText(first.lease).utf8.count))), configuration)
        var (since, later) = (first.created, Set<Data>())
        let newest = try await keys.header().revision
        let gaps = try await keys.forEachChange(in: first.created...max(first.created, newest)) { change in
            if change.type == .put, change.kv.createRevision >= first.created { later.insert(change.kv.key) }
            if change.type == .delete, later.remove(change.kv.key) == nil { since = change.kv.modRevision }
        }
        return max(since, gaps.compacted ?? 0)
    }

    private static func rows(of subject: [UInt8], _ client: Client, limit: Int) async throws -> [Row] {
        // A user may have the right to only one of the forms.
        var denial: EtcdError?
        func pairs(_ request: RangeRequest) async throws -> [EtcdAPI.KeyValue] {
            do throws(EtcdError) { return (try await client.ask(.range, request) as RangeResponse).kvs } catch
            {
                guard error.code == .permissionDenied else { throw error }
                denial = error
                return []
            }
        }
        var request = RangeRequest()
        request.key = Data(subject)
        let own = try await pairs(request).first
        if let own, own.lease != 0 { return [(nil, own.key, own.lease, own.createRevision)] }
        let queue = KeyRange.prefix(Bytes(subject.last == 0x2f ? subject : subject + [0x2f]))
        (request.key, request.rangeEnd, request.limit) = (Data(queue.key), Data(queue.end), Int64(limit))
        (request.sortTarget, request.sortOrder) = (.create, .ascend)
        let leased = try await pairs(request).filter { $0.lease != 0 }
        if !leased.isEmpty {
            let isQueue = leased.allSatisfy { $0.key.elementsEqual(queue.key + hexText($0.lease).utf8) }
            return leased.enumerated().map {
                (isQueue ? $0 == 0 ? "holds" : "waits" : nil, $1.key, $1.lease, $1.createRevision)
            }
        }
        if own != nil {
            throw Exit(.error, "\(goQuoted(subject)) has no lease; etcdctl history tells who wrote it")
        }
        if let id = Int64(String(decoding: subject, as: UTF8.self), radix: 16) {
            var question = LeaseTimeToLiveRequest()
            question.id = id
            let answer: LeaseTimeToLiveResponse = try await client.ask(.leaseTimeToLive, question)
            if answer.grantedTtl > 0 { return [(nil, Data(), id, 0)] }
        }
        if let denial { throw denial }
        throw Exit(.error, "\(goQuoted(subject)) is no key, no lock that is held, and no lease")
    }
}

extension HolderReport: Answer {
    func writeSimple(_ printer: Printer) {
        for (role, key, lease, _) in rows {
            let who = holders.rows[lease].map { "\($0.caller.text), \(whole($0.secondsAgo)) s ago" }
            let columns = [
                role, key.isEmpty ? nil : printer.word(key), "lease \(leaseText(lease))",
                who ?? "not known: no member that answers has seen a renewal, or you may not see it",
            ]
            printer.line(columns.compactMap(\.self).joined(separator: "  "))
        }
        if let heldSeconds { printer.line("held for at least \(Duration.seconds(heldSeconds).goText)") }
    }

    /// Nil if it is no lock, or no member tells.
    private var heldSeconds: Int64? {
        holders.revisionAge > 0 ? whole(holders.revisionAge.rounded(.down)) : nil
    }

    func writeFields(_ json: inout JSONWriter) {
        if let heldSeconds { json.number("heldSeconds", heldSeconds) }
        json.array("holders", rows) { json, row in
            json.object { json in
                json.text("role", omitEmpty: row.role ?? "")
                json.base64("key", omitEmpty: row.key)
                json.text("lease", leaseText(row.lease))
                guard let holder = holders.rows[row.lease] else { return }
                holder.caller.write(&json)
                json.number("secondsAgo", whole(holder.secondsAgo))
            }
        }
    }
}
