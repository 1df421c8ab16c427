import HTTP
import Services
import Store

/// Decodes protobuf for the clients of a run. It shares no code with what has encoded it.
///
/// The process ends at bytes that are no message, because the members of a run never send such.
struct MessageReader {
    enum Value {
        case number(UInt64)
        case bytes(ArraySlice<UInt8>)
    }

    private let bytes: ArraySlice<UInt8>
    private var position: Int

    init(_ bytes: ArraySlice<UInt8>) { (self.bytes, position) = (bytes, bytes.startIndex) }

    /// The number in a field of a message; 0 if it has none.
    static func number(_ field: Int, in bytes: ArraySlice<UInt8>) -> Int64 {
        if case .number(let number) = value(field, in: bytes) { Int64(bitPattern: number) } else { 0 }
    }

    static func bytes(_ field: Int, in bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        if case .bytes(let content) = value(field, in: bytes) { content } else { nil }
    }

    static func text(_ field: Int, in message: ArraySlice<UInt8>) -> String {
        String(decoding: bytes(field, in: message) ?? [], as: UTF8.self)
    }

    private static func value(_ wanted: Int, in bytes: ArraySlice<UInt8>) -> Value? {
        var reader = MessageReader(bytes)
        while let (field, value) = reader.next() { if field == wanted { return value } }
        return nil
    }

    mutating func next() -> (field: Int, value: Value)? {
        guard position < bytes.endIndex else { return nil }
        let tag = varint()
        switch tag & 7 {
        case 0: return (Int(tag >> 3), .number(varint()))
        case 2:
            let size = Int(varint())
            guard size <= bytes.endIndex - position else { fatalError("An answer ends within a field.") }
            position += size
            return (Int(tag >> 3), .bytes(bytes[position - size..<position]))
        default:
            fatalError(
                "An answer has a field of the wire type \(tag & 7), which no answer of the server has.")
        }
    }

    private mutating func varint() -> UInt64 {
        var value: UInt64 = 0
        var shift: UInt64 = 0
        while true {
            guard position < bytes.endIndex else { fatalError("An answer ends within a number.") }
            let byte = bytes[position]
            position += 1
            value |= UInt64(byte & 0x7f) << shift
            if byte < 0x80 { return value }
            shift += 7
        }
    }
}

extension Pair {
    /// A KeyValue {1 key, 2 create_revision, 3 mod_revision, 4 version, 5 value, 6 lease}.
    init(_ bytes: ArraySlice<UInt8>) {
        self.init(key: -1, create: 0, mod: 0, version: 0, value: [], lease: 0)
        var reader = MessageReader(bytes)
        while let (field, value) = reader.next() {
            switch (field, value) {
            case (1, .bytes(let bytes)): key = Key.number(bytes) ?? -1
            case (2, .number(let number)): create = Int64(bitPattern: number)
            case (3, .number(let number)): mod = Int64(bitPattern: number)
            case (4, .number(let number)): version = Int64(bitPattern: number)
            case (5, .bytes(let bytes)): self.value = Array(bytes)
            case (6, .number(let number)): lease = Int64(bitPattern: number)
            default: break
            }
        }
    }
}

extension Answer.Found {
    /// A RangeResponse {2 kvs*, 3 more, 4 count}.
    init(_ bytes: ArraySlice<UInt8>) {
        self.init(pairs: [], count: 0, more: false)
        var reader = MessageReader(bytes)
        while let (field, value) = reader.next() {
            switch (field, value) {
            case (2, .bytes(let pair)): pairs.append(Pair(pair))
            case (3, .number(let number)): more = number != 0
            case (4, .number(let number)): count = Int(number)
            default: break
            }
        }
    }
}

extension Answer {
    /// Nil if no call may end in this way.
    init?(to operation: Operation, _ messages: [[UInt8]], _ status: GRPCStatus) {
        guard status == .ok else {
            self.init(failure: status)
            return
        }
        var bytes = (messages.first ?? [])[...]
        if case .range(let query) = operation, query.isStreamed {
            // Each RangeStreamResponse has {1 range_response}, and all of those together are the answer.
            bytes = messages.flatMap { MessageReader.bytes(1, in: $0[...]) ?? [] }[...]
        } else if messages.count != 1 {
            return nil
        }
        // Every response has {1 header {3 revision}}, and those about leases {3 TTL}.
        let revision = MessageReader.number(3, in: MessageReader.bytes(1, in: bytes) ?? [])
        switch operation {
        case .put: self = .put(revision: revision, previous: MessageReader.bytes(2, in: bytes).map(Pair.init))
        case .delete:
            let (count, previous) = Inner.deletion(bytes)
            self = .deleted(revision: revision, count: count, previous: previous)
        case .transaction: self.init(transaction: bytes, revision: revision)
        case .range: self = .range(revision: revision, Found(bytes))
        case .compact: self = .compacted(revision: revision)
        case .grant: self = .granted(revision: revision, ttl: MessageReader.number(3, in: bytes))
        case .revoke: self = .revoked(revision: revision)
        case .keepAlive: self = .renewed(ttl: MessageReader.number(3, in: bytes))
        case .account: self = .done
        case .login: self = .token(MessageReader.text(2, in: bytes))
        default: return nil
        }
    }

    private init?(failure status: GRPCStatus) {
        let refusals: [StoreError] = [
            .compacted, .futureRevision, .leaseNotFound, .leaseExists, .permissionDenied, .userEmpty,
            .invalidAuthToken, .authOldRevision, .authNotEnabled, .authenticationFailed, .userAlreadyExists,
            .userNotFound, .roleAlreadyExists, .roleNotFound, .roleNotGranted, .permissionNotGranted,
        ]
        switch status.message {
        case "raft proposal dropped", "etcdserver: too many requests": self = .dropped
        case "etcdserver: rpc not supported for learner", Call.sentOnText: self = .unsent
        case _ where status.code == .unavailable || status == .deadlineExceeded:
            self = .unknown
        default:
            guard let error = refusals.first(where: { GRPCStatus($0) == status }) else { return nil }
            self = .refused(error)
        }
    }

    /// A TxnResponse {2 succeeded, 3 responses*}.
    private init(transaction bytes: ArraySlice<UInt8>, revision: Int64) {
        var succeeded = false
        var inner: [Inner] = []
        var reader = MessageReader(bytes)
        while let (field, value) = reader.next() {
            switch (field, value) {
            case (2, .number(let number)): succeeded = number != 0
            case (3, .bytes(let bytes)): inner.append(Inner(bytes))
            default: break
            }
        }
        self = .transaction(revision: revision, succeeded: succeeded, inner)
    }
}

extension Answer.Inner {
    /// A ResponseOp {1 range, 2 put {2 prev_kv}, 3 delete_range {2 deleted, 3 prev_kvs*}}.
    init(_ bytes: ArraySlice<UInt8>) {
        self = .put(previous: nil)
        var reader = MessageReader(bytes)
        while let (field, value) = reader.next() {
            guard case .bytes(let content) = value else { continue }
            switch field {
            case 1: self = .range(Answer.Found(content))
            case 2: self = .put(previous: MessageReader.bytes(2, in: content).map(Pair.init))
            default:
                let (count, previous) = Self.deletion(content)
                self = .deleted(count: count, previous: previous)
            }
        }
    }

    fileprivate static func deletion(_ bytes: ArraySlice<UInt8>) -> (count: Int, previous: [Pair]) {
        var (count, previous) = (0, [Pair]())
        var reader = MessageReader(bytes)
        while let (field, value) = reader.next() {
            switch (field, value) {
            case (2, .number(let number)): count = Int(number)
            case (3, .bytes(let pair)): previous.append(Pair(pair))
            default: break
            }
        }
        return (count, previous)
    }
}

extension GRPCStatus {
    /// Whether the member has reset the stream, as it does when it gives up an answer that has begun.
    var isReset: Bool { message.hasPrefix("stream terminated by RST_STREAM") }
}

/// A WatchResponse {1 header, 2 watch_id, 3 created, 4 canceled, 5 compact_revision, 7 fragment, 11 events*}.
struct WatchAnswer {
    var revision: Int64 = 0
    var watchID: Int64 = 0
    var isCreated = false
    var isCancelled = false
    var compactRevision: Int64 = 0
    var isFragment = false
    var events: [WatchChecker.Seen] = []

    init(_ bytes: ArraySlice<UInt8>) {
        var reader = MessageReader(bytes)
        while let (field, value) = reader.next() {
            switch (field, value) {
            case (1, .bytes(let header)): revision = MessageReader.number(3, in: header)
            case (2, .number(let number)): watchID = Int64(bitPattern: number)
            case (3, .number(let number)): isCreated = number != 0
            case (4, .number(let number)): isCancelled = number != 0
            case (5, .number(let number)): compactRevision = Int64(bitPattern: number)
            case (7, .number(let number)): isFragment = number != 0
            case (11, .bytes(let event)):
                // {1 type, 2 kv, 3 prev_kv}.
                events.append(
                    WatchChecker.Seen(
                        isDeletion: MessageReader.number(1, in: event) == 1,
                        pair: Pair(MessageReader.bytes(2, in: event) ?? []),
                        previous: MessageReader.bytes(3, in: event).map(Pair.init)))
            default: break
            }
        }
    }
}
