import EtcdAPI
import Wire

// Lists and histories have pairs by the hundred thousand, so these are read straight from the message. By way
// of swift-protobuf each one would be allocated and copied twice.

extension KeyValue {
    fileprivate init(_ bytes: borrowing RawSpan, _ range: Range<Int>) throws(WireError) {
        typealias Field = EtcdAPI.KeyValue.Field
        self.init(key: .empty, value: .empty, createRevision: 0, modRevision: 0, version: 0)
        var cursor = WireCursor(range: range)
        while let field = try cursor.nextInlined(in: bytes) {
            switch (field.number, field.value) {
            case (Field.key, .bytes(let part)): key.array = bytes.extracting(part).copied()
            case (Field.value, .bytes(let part)): value.array = bytes.extracting(part).copied()
            case (Field.createRevision, .varint(let number)): createRevision = Int64(bitPattern: number)
            case (Field.modRevision, .varint(let number)): modRevision = Int64(bitPattern: number)
            case (Field.version, .varint(let number)): version = Int64(bitPattern: number)
            case (Field.lease, .varint(let number)):
                lease = number == 0 ? nil : LeaseID(rawValue: Int64(bitPattern: number))
            default: break
            }
        }
    }
}

extension Event {
    fileprivate init(_ bytes: borrowing RawSpan, _ range: Range<Int>) throws(WireError) {
        typealias Field = EtcdAPI.Event.Field
        var (kind, present, previous) = (Kind.put, 0..<0, nil as KeyValue?)
        var cursor = WireCursor(range: range)
        while let field = try cursor.nextInlined(in: bytes) {
            switch (field.number, field.value) {
            case (Field.type, .varint(let number)):
                kind = number == EtcdAPI.Event.EventType.delete.rawValue ? .delete : .put
            case (Field.kv, .bytes(let part)): present = part
            case (Field.prevKv, .bytes(let part)): previous = try KeyValue(bytes, part)
            default: break
            }
        }
        self.init(kind: kind, keyValue: try KeyValue(bytes, present), previous: previous)
    }
}

/// An encoded response, parted into the elements of its one long list and all other fields.
struct ListMessage {
    let message: [UInt8]
    private var elements: [Range<Int>] = []
    /// The message with only the last element of the list.
    private(set) var outline: [UInt8] = []

    init(_ message: [UInt8], list number: Int) throws(EtcdError) {
        self.message = message
        // The span does not outlive the message.
        let bytes = unsafe message.span.bytes
        var (cursor, start, last) = (WireCursor(), 0, 0..<0)
        do {
            while let field = try cursor.nextInlined(in: bytes) {
                if field.number == number, case .bytes(let element) = field.value {
                    elements.append(element)
                    last = start..<cursor.offset
                } else {
                    outline += message[start..<cursor.offset]
                }
                start = cursor.offset
            }
        } catch { throw .unreadable(error) }
        outline += message[last]
    }

    var hasSeveral: Bool { elements.count > 1 }

    func keyValues() throws(EtcdError) -> [KeyValue] { try read(KeyValue.init) }

    func events() throws(EtcdError) -> [Event] { try read(Event.init) }

    private func read<Element>(_ make: (borrowing RawSpan, Range<Int>) throws(WireError) -> Element)
        throws(EtcdError)
        -> [Element]
    {
        // The span does not outlive the message.
        let bytes = unsafe message.span.bytes
        var all: [Element] = []
        all.reserveCapacity(elements.count)
        do { for range in elements { all.append(try make(bytes, range)) } } catch { throw .unreadable(error) }
        return all
    }
}
