import EtcdAPI
import Wire

/// Writes a protobuf message as JSON while its bytes come. It holds the last piece, and writes a large
/// value in pieces too.
struct PiecewiseWriter {
    /// Larger messages and values are written in pieces even if they have come whole.
    private static let pieceBytes = 48 * 1024

    /// The messages that are begun, the outermost first, and their ends within the whole one.
    private var open: [(object: ResponseWriter.Object, end: Int)]
    private var writer = ResponseWriter()
    private let isLine: Bool
    /// What has come and is not written yet begins at `position`. `dropped` bytes came before `bytes`.
    private var bytes: [UInt8] = []
    private var position = 0
    private var dropped = 0
    /// The bytes that are left of a value that is partly written.
    private var valueLeft = 0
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
            if valueLeft > 0 {
                guard writePieceOfValue() else { return false }
            } else if dropped + position == end {
                writer.end(open.removeLast().object)
                if isFinished, isLine { writer.endLine() }
            } else if !writeField(within: position..<min(bytes.count, end - dropped)) {
                return false
            }
        }
        return true
    }

    /// Writes the next field if it is whole and small, and else its beginning if that is possible.
    private mutating func writeField(within range: Range<Int>) -> Bool {
        let bytes = bytes
        var cursor = WireCursor(range: range)
        // Each span ends with its call.
        guard let field = try? unsafe cursor.next(in: bytes.span.bytes) else { return beginField(range) }
        if cursor.offset - position > Self.pieceBytes, beginField(range) { return true }
        do { unsafe try writer.append(field, of: bytes.span.bytes, to: &open[open.count - 1].object) } catch {
            return false
        }
        position = cursor.offset
        return true
    }

    /// Returns false unless a message or a value begins here.
    private mutating func beginField(_ range: Range<Int>) -> Bool {
        // With the wire type of a number, the tag and the length are a field by themselves.
        var head = Array(bytes[range].prefix(20))
        guard head.first.map({ $0 & 7 == 2 }) == true else { return false }
        head[0] -= 2
        var cursor = WireCursor()
        let last = open.count - 1
        // The span ends with the call.
        guard let field = try? unsafe cursor.next(in: head.span.bytes), case .varint(let size) = field.value,
            size > 0, size <= open[last].end - (dropped + position + cursor.offset)
        else { return false }
        if let nested = writer.beginMessage(field: field.number, in: &open[last].object) {
            open.append((nested, dropped + position + cursor.offset + Int(size)))
        } else {
            guard writer.beginBytes(field: field.number, in: &open[last].object) else { return false }
            valueLeft = Int(size)
        }
        position += cursor.offset
        return true
    }

    private mutating func writePieceOfValue() -> Bool {
        let (bytes, ready) = (bytes, min(heldBytes, Self.pieceBytes))
        // Only the last piece may end in padding.
        let count = valueLeft <= ready ? valueLeft : ready - ready % 3
        // The span ends with the call.
        unsafe Base64.encode(bytes.span.bytes, position..<position + count, into: &writer.json.bytes)
        position += count
        valueLeft -= count
        if valueLeft == 0 { writer.json.bytes.append(UInt8(ascii: "\"")) }
        return count > 0
    }
}
