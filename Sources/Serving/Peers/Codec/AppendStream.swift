import HTTP
import Journal
import Raft
import Wire

/// The msgapp stream, version 2. The first byte of a frame is its kind:
///
///     0  nothing                                             link heartbeat
///     1  8 count, count x (8 size, raftpb.Entry), 8 commit   an append that goes on where the last one ended
///     2  8 size, raftpb.Message                              any append
///
/// numbers big-endian. Both sides keep the position the last append ended at, from (0, 0): kind 1 is used
/// exactly when the next append follows it in the sender's own term, so that each entry of a steady flow
/// takes only its own bytes and 8 more.
struct AppendStreamEncoder {
    /// The data of an entry from this size on becomes an insert, and is not copied here.
    static let insertBytesMin = 2048

    private var position = EntryID.zero

    init() {}

    mutating func append(_ message: Message, to output: inout [UInt8], inserts: inout BodyInserts) {
        guard case .append(let append) = message.payload else {
            fatalError(
                "A message that is no append was written to an append stream, whose format has no other.")
        }
        if append.previous == position, message.term == position.term {
            appendContinuation(append, to: &output, inserts: &inserts)
        } else {
            output.append(2)
            let start = output.count
            output.appendBigEndian(0)
            output.append(WireMessage(message))
            output.replaceBigEndian(at: start, UInt64(output.count - start - 8))
            let last = append.entries.last?.index ?? append.previous.index
            position = EntryID(term: message.term, index: last)
        }
    }

    private mutating func appendContinuation(
        _ append: Message.Append, to output: inout [UInt8], inserts: inout BodyInserts
    ) {
        output.append(1)
        output.appendBigEndian(UInt64(append.entries.count))
        for entry in append.entries {
            output.appendBigEndian(UInt64(entry.encodedSize))
            guard entry.data.count >= Self.insertBytesMin else {
                output.append(entry)
                continue
            }
            output.append(Entry(id: entry.id, kind: entry.kind, data: []))
            output.appendBytesTag(4)
            output.appendVarint(UInt64(entry.data.count))
            inserts.add(entry.data, at: output.count)
        }
        output.appendBigEndian(append.commit.rawValue)
        position.index = position.index + UInt64(append.entries.count)
    }

    static func appendHeartbeat(to output: inout [UInt8]) { output.append(0) }
}

/// Reads a msgapp stream, however its bytes are split. Entries are decoded as they arrive, and the data of
/// one that comes in several reads goes straight into its own array.
struct AppendStreamDecoder {
    private enum State {
        case frame
        /// The rest of a frame of kind 1.
        case entries(remaining: UInt64)
        /// The rest of the data of the last entry, and then the remaining entries.
        case data(missing: Int, remaining: UInt64)
    }

    /// No more memory is reserved for data that is only announced. Larger data grows as it arrives.
    private static let reservedBytesMax = 16 << 20

    private let from: MemberID
    private let to: MemberID
    private let messageBytesMax: UInt64
    private var state = State.frame
    private var position = EntryID.zero
    /// Entries of the frame being read, and their bytes.
    private var entries: [Entry] = []
    private var entryBytes: UInt64 = 0
    private var rest = FrameRest()

    /// Appends of `from` to this member, `to`: frames of kind 1 do not say.
    init(from: MemberID, to: MemberID, messageBytesMax: Int) {
        self.from = from
        self.to = to
        self.messageBytesMax = UInt64(messageBytesMax)
    }

    mutating func receive(
        _ bytes: borrowing RawSpan, into messages: inout [Message]
    ) throws(StreamError) {
        var rest = rest
        self.rest = FrameRest()
        try rest.join(bytes) { bytes throws(StreamError) in
            var offset = 0
            while let taken = try step(bytes, at: offset, into: &messages) { offset += taken }
            return offset
        }
        self.rest = rest
    }

    /// Decodes one item and returns its size; nil when it is not complete.
    private mutating func step(
        _ bytes: borrowing RawSpan, at offset: Int, into messages: inout [Message]
    ) throws(StreamError) -> Int? {
        switch state {
        case .entries(remaining: 0): return finish(bytes, at: offset, into: &messages)
        case .entries(let remaining):
            if let size = try item(bytes, at: offset) {
                try add(bytes.extracting(offset + 8..<offset + 8 + size), size: size)
                state = .entries(remaining: remaining - 1)
                return 8 + size
            }
            guard let (head, data) = Self.shape(ofPartialEntry: bytes, at: offset) else { return nil }
            try add(bytes.extracting(head), size: data.upperBound - head.lowerBound)
            entries[entries.count - 1].data.reserveCapacity(min(data.count, Self.reservedBytesMax))
            state = .data(missing: data.count, remaining: remaining - 1)
            return data.lowerBound - offset
        case .data(missing: 0, let remaining):
            state = .entries(remaining: remaining)
            return 0
        case .data(let missing, let remaining):
            let count = min(missing, bytes.byteCount - offset)
            guard count > 0 else { return nil }
            entries[entries.count - 1].data.append(copying: bytes.extracting(offset..<offset + count))
            state = .data(missing: missing - count, remaining: remaining)
            return count
        case .frame:
            guard offset < bytes.byteCount else { return nil }
            // Safe: one byte within bounds.
            let kind = unsafe bytes.unsafeLoad(fromByteOffset: offset, as: UInt8.self)
            return try begin(kind, bytes, at: offset, into: &messages)
        }
    }

    /// Adds the entry with these fields to the frame. `size` is that of all its fields.
    private mutating func add(_ fields: borrowing RawSpan, size: Int) throws(StreamError) {
        entryBytes += UInt64(size)
        guard entryBytes <= messageBytesMax else { throw .tooLarge(entryBytes) }
        let entry: Entry
        do throws(MessageError) { entry = try Entry.received(fields) } catch { throw .message(error) }
        let expected = position.index.rawValue + UInt64(entries.count) + 1
        guard entry.index.rawValue == expected, entry.term == position.term else { throw .message(.field(7)) }
        entries.append(entry)
    }

    /// Where the numbers of an entry lie that has not arrived whole, and where its data will. Nil if too
    /// little of it is there, or if it is not three numbers at most and then the data.
    private static func shape(
        ofPartialEntry bytes: borrowing RawSpan, at offset: Int
    ) -> (head: Range<Int>, data: Range<Int>)? {
        // Four tags and four numbers have ten bytes each at most, so the cursor stays within `bytes`.
        guard bytes.byteCount - offset >= 8 + 80, let size = bytes.bigEndian(at: offset) else { return nil }
        let whole = offset + 8..<offset + 8 + Int(size)
        var cursor = WireCursor(range: whole)
        for _ in 0..<4 {
            let start = cursor.offset
            guard let field = try? cursor.next(in: bytes) else { return nil }
            if case .varint = field.value { continue }
            guard field.number == 4, case .bytes(let data) = field.value, data.upperBound == whole.upperBound
            else { return nil }
            return (whole.lowerBound..<start, data)
        }
        return nil
    }

    private mutating func begin(
        _ kind: UInt8, _ bytes: borrowing RawSpan, at offset: Int, into messages: inout [Message]
    ) throws(StreamError) -> Int? {
        switch kind {
        case 0: return 1
        case 1:
            guard let count = bytes.bigEndian(at: offset + 1) else { return nil }
            // An entry takes at least its length word.
            guard count <= messageBytesMax / 8 else { throw .tooLarge(count) }
            entries.reserveCapacity(Int(min(count, 4096)))
            entryBytes = 0
            state = .entries(remaining: count)
            return 9
        case 2:
            guard let size = try item(bytes, at: offset + 1) else { return nil }
            let body = offset + 9..<offset + 9 + size
            if let message = try Message.received(bytes.extracting(body)) {
                guard case .append(let append) = message.payload else { throw .notAnAppend }
                position = EntryID(
                    term: message.term, index: append.entries.last?.index ?? append.previous.index)
                messages.append(message)
            }
            return 9 + size
        default: throw .unknownFrame(kind)
        }
    }

    private mutating func finish(
        _ bytes: borrowing RawSpan, at offset: Int, into messages: inout [Message]
    ) -> Int? {
        guard let commit = bytes.bigEndian(at: offset) else { return nil }
        let append = Message.Append(
            previous: position, entries: entries, commit: LogIndex(min(commit, UInt64(Int64.max))))
        messages.append(Message(from: from, to: to, term: position.term, payload: .append(append)))
        position.index = position.index + UInt64(entries.count)
        entries = []
        state = .frame
        return 8
    }

    /// The size of a length-prefixed item that is whole; nil when it is not.
    private func item(_ bytes: borrowing RawSpan, at offset: Int) throws(StreamError) -> Int? {
        guard let size = bytes.bigEndian(at: offset) else { return nil }
        guard size <= messageBytesMax else { throw .tooLarge(size) }
        return Int(size) <= bytes.byteCount - offset - 8 ? Int(size) : nil
    }
}
