import Wire
import YAML

/// Reads JSON documents, one after the other, as the events that YAML has for the same. A number or a literal
/// is a plain scalar. It holds one portion of the text at a time, or one longer string.
final class JSONDocuments: DocumentEvents {
    private enum Place { case beforeStream, betweenDocuments, inDocument, behindDocument }

    private static let portionSize = 1 << 16

    private let text: SavedText
    private var place = Place.beforeStream
    private var syntax = JSONScanner()
    private var depth = 0
    /// The bytes at the start of the text whose syntax is checked, of which `position` are read.
    private var checked: [UInt8] = []
    private var position = 0
    private var line = 1

    init(_ text: SavedText) { self.text = text }

    func next() throws(YAMLFailure) -> YAMLEvent {
        switch place {
        case .beforeStream:
            place = .betweenDocuments
            return YAMLEvent(.streamStart, line: 1)
        case .betweenDocuments:
            guard let found = try text.skipToDocument() else { return YAMLEvent(.streamEnd, line: text.line) }
            guard found.kind == .json else {
                throw YAMLFailure(line: text.line, reason: "this stands behind the end of the JSON")
            }
            (place, syntax, line) = (.inDocument, JSONScanner(), text.line)
            return YAMLEvent(.documentStart, line: line)
        case .inDocument:
            let kind = try nextToken()
            if depth == 0 { place = .behindDocument }
            return YAMLEvent(kind, line: line)
        case .behindDocument:
            text.skip(position)
            (place, checked, position) = (.betweenDocuments, [], 0)
            return YAMLEvent(.documentEnd(isExplicit: true), line: line)
        }
    }

    private func nextToken() throws(YAMLFailure) -> YAMLEvent.Kind {
        while true {
            if position == checked.count { try checkMore() }
            let byte = checked[position]
            if !JSONCursor.isBlank(byte), !"{}[],:".utf8.contains(byte) { return try nextScalar() }
            position += 1
            switch UnicodeScalar(byte) {
            case "\n": line += 1
            case "{", "[":
                depth += 1
                return byte == UInt8(ascii: "{") ? .mappingStart(anchor: nil) : .sequenceStart(anchor: nil)
            case "}", "]":
                depth -= 1
                return byte == UInt8(ascii: "}") ? .mappingEnd : .sequenceEnd
            default: break
            }
        }
    }

    private func nextScalar() throws(YAMLFailure) -> YAMLEvent.Kind {
        var (token, end) = (JSONScanner(), position)
        while (try? token.scan(checked, from: &end)) != true {
            end -= position
            try checkMore()
        }
        var cursor = JSONCursor(checked, at: position)
        let isPlain = checked[position] != UInt8(ascii: "\"")
        guard let read = isPlain ? .plain(position..<end) : try? cursor.readText() else {
            throw YAMLFailure(line: line, reason: "a string is no Unicode text; save the file as UTF-8")
        }
        position = end
        let text = String(decoding: cursor.bytes(of: read), as: UTF8.self)
        return .scalar(YAMLScalar(text: text, isPlain: isPlain, line: line), anchor: nil)
    }

    /// Drops what is read, and adds to what is checked.
    private func checkMore() throws(YAMLFailure) {
        text.skip(position)
        var end = checked.count - position
        (checked, position) = (Array(try text.peek(2 * end + Self.portionSize)), 0)
        let isCut = end == checked.count
        do throws(MalformedJSON) {
            if isCut { throw MalformedJSON(text: "the JSON ends too early; the file may be cut off") }
            _ = try syntax.scan(checked, from: &end)
            checked.removeLast(checked.count - end)
        } catch {
            let reason = checked[end...].isConflictMarker ? SavedText.conflict : error.text
            throw YAMLFailure(line: text.line + checked[..<end].count { $0 == 0x0a }, reason: reason)
        }
    }
}
