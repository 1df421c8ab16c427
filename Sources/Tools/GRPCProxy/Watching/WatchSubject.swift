import Wire

/// What watchers must have in common to share a watch of the cluster: keys, filters, whether they want to
/// see what was there before; and in whose name they ask, so that nobody sees what he may not.
struct WatchSubject: Hashable {
    let caller: Caller
    /// Fields of a WatchCreateRequest, as the cluster is asked.
    private let request: [UInt8]
    /// The keys: fields 1 and 2 of that request, and of a RangeRequest.
    private let range: [UInt8]

    /// From a client's WatchCreateRequest; its keys as the cluster has them.
    init(_ caller: Caller, _ creation: [UInt8], key: [UInt8], rangeEnd: [UInt8]) throws(WireError) {
        self.caller = caller
        var request: [UInt8] = []
        request.appendField(1, always: key)
        if !rangeEnd.isEmpty { request.appendField(2, always: rangeEnd) }
        range = request
        var cursor = WireCursor()
        var start = 0
        // The span lives no longer than this call.
        let bytes = unsafe creation.span.bytes
        while let field = try cursor.next(in: bytes) {
            if !Self.ownFields.contains(field.number) {
                request.appendSpan(bytes.extracting(start..<cursor.offset))
            }
            start = cursor.offset
        }
        self.request = request
    }

    /// The keys, which are given apart, and what each watcher has for itself: where it starts, whether it
    /// is told of progress, its id.
    private static let ownFields: Set<Int> = [1, 2, 3, 4, 7]

    /// A TxnRequest that needs the same permission as the watch and reads nothing: its serializable Range is
    /// in the branch that is not taken.
    var permissionProbe: [UInt8] {
        var read = range
        read.appendField(7, true)
        var operation: [UInt8] = []
        operation.appendField(1, always: read)
        var transaction: [UInt8] = []
        transaction.appendField(3, always: operation)
        return transaction
    }

    /// The whole WatchRequest; 0: from whatever is new.
    func creation(from start: Int64) -> [UInt8] {
        var creation = request
        creation.appendField(3, start)
        creation.appendField(4, true)  // progress: a watch that is quiet stays young
        var message: [UInt8] = []
        message.appendField(1, always: creation)
        return message
    }
}

/// A message of a watch, as far as it matters who gets it.
struct WatchAnswer {
    private(set) var header = AnswerHeader()
    private(set) var id: Int64 = 0
    private(set) var isCreated = false
    private(set) var isCanceled = false
    private(set) var compactRevision: Int64 = 0
    private(set) var reason: [UInt8] = []
    /// More of the same revision follows.
    private(set) var isFragment = false
    /// Where the events lie, in the order of their revisions.
    private(set) var events: [Range<Int>] = []

    init(_ bytes: borrowing RawSpan) throws(WireError) {
        var cursor = WireCursor()
        while let field = try cursor.next(in: bytes) {
            switch (field.number, field.value) {
            case (1, .bytes(let place)): header = AnswerHeader(bytes, at: place)
            case (2, .varint(let value)): id = Int64(bitPattern: value)
            case (3, .varint(let value)): isCreated = value != 0
            case (4, .varint(let value)): isCanceled = value != 0
            case (5, .varint(let value)): compactRevision = Int64(bitPattern: value)
            case (6, .bytes(let place)): reason = bytes.extracting(place).copied()
            case (7, .varint(let value)): isFragment = value != 0
            case (11, .bytes(let place)): events.append(place)
            default: break
            }
        }
    }

    /// The revision that made an event.
    static func revision(_ bytes: borrowing RawSpan, ofEvent place: Range<Int>) throws(WireError) -> Int64 {
        var event = WireCursor(range: place)
        while let field = try event.next(in: bytes) {
            guard field.number == 2, case .bytes(let pair) = field.value else { continue }
            var cursor = WireCursor(range: pair)
            while let field = try cursor.next(in: bytes) {
                if field.number == 3, case .varint(let revision) = field.value {
                    return Int64(bitPattern: revision)
                }
            }
        }
        return 0
    }
}
