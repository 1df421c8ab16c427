import EtcdAPI
import EtcdClient
import FoundationEssentials
import Glibc

/// A key with its value, revisions and lease.
package typealias Pair = EtcdAPI.KeyValue

/// A range of keys in a running cluster.
package struct LiveKeys: Sendable {
    /// The client refuses a larger page, and asks for fewer keys.
    private static let answerSizeMax = 64 << 20

    package internal(set) var range: KeyRange
    let client: Client
    let timeout: Duration?
    /// False for root, and for a client that names no user. The calls that would tell more are denied to
    /// others, and each denial stands in the audit log.
    let mayLackRights: Bool

    package init(_ range: KeyRange, _ configuration: Configuration) throws(EtcdError) {
        var configuration = configuration
        configuration.answerBytesMax = min(configuration.answerBytesMax, Self.answerSizeMax)
        // A value that the cluster once took may be larger than clients send by default.
        configuration.requestBytesMax = max(configuration.requestBytesMax, Self.answerSizeMax)
        self.range = range
        client = try Client(configuration)
        timeout = configuration.timeout
        mayLackRights =
            configuration.credentials.map { $0.name != "root" }
            ?? (configuration.token != nil || configuration.tls?.certificate != nil)
    }

    /// Returns the present revision and the id of the cluster. Throws if the user may not read the range.
    package func header() async throws(EtcdError) -> ResponseHeader { try await count().header }

    /// Returns the header of a response, and the number of keys at present.
    package func count() async throws(EtcdError) -> RangeResponse {
        var request = request(at: 0)
        request.countOnly = true
        return try await client.ask(.range, request)
    }

    func request(at revision: Int64) -> RangeRequest {
        var request = RangeRequest()
        (request.key, request.rangeEnd, request.revision) = (Data(range.key), Data(range.end), revision)
        return request
    }
}

/// Reads a range at one revision in pages of a few megabytes.
final class PageCursor: PairCursor {
    private static let pageSize = 4 << 20
    /// A server counts the rest of the range for each page, so that small pages would take quadratic time.
    private static let pageKeysMax: Int64 = 16_384

    private let client: Client
    private let whenCompacted: UndoError
    private var request: RangeRequest
    private var page: ArraySlice<Pair> = []
    private var hasMore = true

    init(_ keys: LiveKeys, at revision: Int64, whenCompacted: UndoError) {
        client = keys.client
        self.whenCompacted = whenCompacted
        request = keys.request(at: revision)
        request.limit = 16
    }

    func next() async throws -> Pair? {
        while page.isEmpty, hasMore {
            do throws(EtcdError) { turn(to: try await client.ask(.range, request)) } catch {
                if error.code == .outOfRange { throw whenCompacted }
                let mayBeTooLarge = error.code == .resourceExhausted || error.code == .deadlineExceeded
                guard mayBeTooLarge, error.connectionFailure == nil, request.limit > 1 else { throw error }
                request.limit = max(1, request.limit / 16)
            }
        }
        return page.popFirst()
    }

    private func turn(to response: RangeResponse) {
        (page, hasMore) = (response.kvs[...], response.more && !response.kvs.isEmpty)
        guard let last = page.last else { return }
        request.key = last.key + [0]
        let fitting = Int64(Self.pageSize * page.count / page.reduce(0) { $0 + $1.size })
        request.limit = max(1, min(fitting, request.limit * 4, Self.pageKeysMax))
    }
}

/// Remembers which leases exist, so that the keys of one lease cost one call.
struct LeaseCache {
    /// At this size all answers are forgotten.
    private static let countMax = 65_536

    private let client: Client
    private var answers: [Int64: Bool] = [:]

    init(_ client: Client) { self.client = client }

    mutating func isGone(_ lease: Int64) async throws(EtcdError) -> Bool {
        if lease == 0 { return false }
        if let known = answers[lease] { return known }
        if answers.count == Self.countMax { answers.removeAll(keepingCapacity: true) }
        var request = LeaseTimeToLiveRequest()
        request.id = lease
        let answer: LeaseTimeToLiveResponse = try await client.ask(.leaseTimeToLive, request)
        answers[lease] = answer.ttl < 0
        return answer.ttl < 0
    }
}

extension Pair {
    /// About the bytes that it takes in memory.
    package var size: Int { key.count + value.count + 128 }

    func precedes(_ other: Pair) -> Bool {
        let order = unsafe key.withUnsafeBytes { own in
            unsafe other.key.withUnsafeBytes { theirs in
                guard let own = own.baseAddress, let theirs = theirs.baseAddress else { return Int32(0) }
                return unsafe memcmp(own, theirs, min(key.count, other.key.count))
            }
        }
        return order == 0 ? key.count < other.key.count : order < 0
    }
}
