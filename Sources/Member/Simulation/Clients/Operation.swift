import EtcdAPI
import Raft
import Store

/// The request of a client. Keys are `Key` numbers, which become bytes when the request is encoded.
enum Operation {
    case put(Put)
    case delete(KeySpan, wantsPrevious: Bool)
    case transaction(Txn)
    case range(Query)
    case compact(revision: Int64, isPhysical: Bool = false)
    case grant(lease: Int64, ttl: Int64)
    case revoke(lease: Int64)
    case keepAlive(lease: Int64)
    case change(MembershipChange)
    /// A request that a member makes about itself or the version of the cluster.
    case announcement
    case account(AccountChange)
    case login(String, password: String)
    /// The entry of a login whose password was right.
    case issueToken(letters: String, user: String)

    /// Whether a member answers it from its own state, without the others.
    var isSerializable: Bool {
        switch self {
        case .range(let query): query.isSerializable
        case .transaction(let transaction): transaction.isSerializable
        default: false
        }
    }

    var writesKeys: Bool { [.put, .deleteRange, .txn].contains(entryKind) }

    struct Put {
        var key: Int
        var value: [UInt8]
        var lease: Int64 = 0
        var wantsPrevious = false
    }

    /// The keys `first ..< end`; `end` nil: `first` alone.
    struct KeySpan: Hashable {
        var first: Int
        var end: Int?

        func contains(_ key: Int) -> Bool { end.map { key >= first && key < $0 } ?? (key == first) }
        func keys(of count: Int) -> Range<Int> { first..<min(end ?? first + 1, count) }
    }

    struct Query {
        enum SortTarget: Int, CaseIterable { case key, version, create, mod, value }

        var span: KeySpan
        /// 0: the newest.
        var revision: Int64 = 0
        var limit = 0
        var isSerializable = false
        var order: (target: SortTarget, isDescending: Bool)?
        var isKeysOnly = false
        var isCountOnly = false
        /// Pairs that were last changed before this revision are counted, but not listed.
        var modMin: Int64 = 0
        /// Whether it is sent as a RangeStream.
        var isStreamed = false
    }

    struct Txn {
        enum Target: Int { case version, create, mod, value }
        enum Relation: Int { case equal, greater, less, notEqual }

        struct Compare {
            var key: Int
            var relation: Relation
            var target: Target
            /// Of version, create and mod.
            var number: Int64 = 0
            var value: [UInt8] = []
        }

        enum Step {
            case range(Query)
            case put(Put)
            case delete(KeySpan, wantsPrevious: Bool)
            /// A Put that keeps the value and the lease. Only Lock and Campaign make it.
            case touch(key: Int)

            var query: Query? { if case .range(let query) = self { query } else { nil } }
        }

        var compares: [Compare]
        var success: [Step]
        var failure: [Step]

        var isReadOnly: Bool { (success + failure).allSatisfy { $0.query != nil } }
        var isSerializable: Bool { (success + failure).allSatisfy { $0.query?.isSerializable == true } }
    }
}

/// The answer to a client.
enum Answer: Equatable {
    case put(revision: Int64, previous: Pair?)
    case deleted(revision: Int64, count: Int, previous: [Pair])
    case transaction(revision: Int64, succeeded: Bool, [Inner])
    case range(revision: Int64, Found)
    case compacted(revision: Int64)
    case granted(revision: Int64, ttl: Int64)
    case revoked(revision: Int64)
    /// TTL 0: there is no such lease.
    case renewed(ttl: Int64)
    case changed(voters: [MemberID], learners: [MemberID])
    case token(String)
    case done
    case refused(StoreError)
    /// The call may have been executed or not: no answer came, or the connection broke.
    case unknown
    /// The call was not executed, and never will be.
    case dropped
    /// The member takes no connection, or is a learner, so that the call was not begun.
    case unsent

    /// An operation's part of a transaction's answer.
    enum Inner: Equatable {
        case put(previous: Pair?)
        case deleted(count: Int, previous: [Pair])
        case range(Found)
    }

    struct Found: Equatable {
        var pairs: [Pair]
        var count: Int
        var more: Bool
    }

    /// The revision of the header, where there is one.
    var revision: Int64? {
        switch self {
        case .put(let revision, _), .deleted(let revision, _, _), .transaction(let revision, _, _),
            .range(let revision, _), .compacted(let revision), .granted(let revision, _),
            .revoked(let revision):
            revision
        case .renewed, .changed, .token, .done, .refused, .unknown, .dropped, .unsent: nil
        }
    }
}

/// A key with its value and history, as clients see it.
struct Pair: Equatable {
    var key: Int
    var create: Int64
    var mod: Int64
    var version: Int64
    var value: [UInt8]
    var lease: Int64
}

/// Keys are numbered; this is their form on the wire.
enum Key {
    static let contenders = 3
    /// The keys of the one lock or election, which come after all others. Each has a lease of its own.
    static let locks = 48..<48 + contenders * leasesOfContender
    static let lockName = Array("l".utf8)
    private static let leasesOfContender = 32
    /// No other client has such a lease, and all have equally many digits.
    private static let firstLease = 0x7000_0000

    static func keys(ofContender number: Int) -> Range<Int> {
        locks.dropFirst(number * leasesOfContender).prefix(leasesOfContender)
    }

    static func lease(of key: Int) -> Int64 { Int64(firstLease + key) }

    static func bytes(_ key: Int) -> [UInt8] {
        if locks.contains(key) { return lockName + "/\(String(lease(of: key), radix: 16))".utf8 }
        return [UInt8(ascii: "k"), UInt8(ascii: "0") + UInt8(key / 10), UInt8(ascii: "0") + UInt8(key % 10)]
    }

    /// Nil for bytes that are no key of a client.
    static func number(_ bytes: some Collection<UInt8>) -> Int? {
        let digits = Array(bytes)
        if digits.starts(with: lockName) {
            return Int(String(decoding: digits.dropFirst(2), as: UTF8.self), radix: 16).map {
                $0 - firstLease
            }
        }
        guard digits.count == 3, digits[0] == UInt8(ascii: "k") else { return nil }
        return Int(digits[1] - UInt8(ascii: "0")) * 10 + Int(digits[2] - UInt8(ascii: "0"))
    }
}
