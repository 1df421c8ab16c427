import Wire

/// Writes a protobuf message as JSON while its bytes come. It holds the last piece, or one field that is no
/// message.
struct PiecewiseWriter {
    /// The messages that are begun, the outermost first, and their ends within the whole one.
    private var open: [(object: ResponseWriter.Object, end: Int)]
    private var writer = ResponseWriter()
    private let isLine: Bool
    /// What has come and is not written yet begins at `position`. `dropped` bytes came before `bytes`.
    private var bytes: [UInt8] = []
    private var position = 0
    private var dropped = 0
    /// The bytes of the message that have not come yet.
    private(set) var missing: Int

    /// With `isLine` the text is that of `ResponseWriter.line`.
    init(_ type: Schema.Message, size: Int, isLine: Bool) {
        open = [(ResponseWriter.Object(type), size)]
        missing = size
        self.isLine = isLine
        if isLine { writer.beginLine() }
        writer.begin()
    }

    var isFinished: Bool { open.isEmpty }
    var heldBytes: Int { bytes.count - position }

    mutating func add(_ piece: [UInt8]) {
        dropped += position
        if heldBytes == 0 {
            bytes = piece
        } else {
            bytes.removeFirst(position)
            bytes += piece
        }
        position = 0
        missing -= piece.count
    }

    /// Appends to `output` until that has `limit` bytes or the message is finished. Returns false if more
    /// bytes have to come first, which for a malformed message stays so when none is missing.
    mutating func write(into output: inout [UInt8], limit: Int) -> Bool {
        // What `init` has written.
        output += writer.json.bytes
        writer.json.bytes = []
        swap(&output, &writer.json.bytes)
        defer { swap(&output, &writer.json.bytes) }
        while writer.json.bytes.count < limit, let end = open.last?.end {
            if dropped + position == end {
                writer.end(open.removeLast().object)
                if isFinished, isLine { writer.endLine() }
            } else if !writeField(within: position..<min(bytes.count, end - dropped)) {
                return false
            }
        }
        return true
    }

    /// Writes the next field if it is whole, and else its beginning if it is a message.
    private mutating func writeField(within range: Range<Int>) -> Bool {
        let (bytes, last) = (bytes, open.count - 1)
        var cursor = WireCursor(range: range)
        // Each span ends with its call.
        if let field = try? unsafe cursor.next(in: bytes.span.bytes) {
            do { unsafe try writer.append(field, of: bytes.span.bytes, to: &open[last].object) } catch {
                return false
            }
            position = cursor.offset
            return true
        }
        // With the wire type of a number, the tag and the length are a field by themselves.
        var head = Array(bytes[range].prefix(20))
        guard head.first.map({ $0 & 7 == 2 }) == true else { return false }
        head[0] -= 2
        cursor = WireCursor()
        guard let field = try? unsafe cursor.next(in: head.span.bytes), case .varint(let size) = field.value,
            size <= open[last].end - (dropped + position + cursor.offset),
            let nested = writer.beginMessage(field: field.number, in: &open[last].object)
        else { return false }
        position += cursor.offset
        open.append((nested, dropped + position + Int(size)))
        return true
    }
}
