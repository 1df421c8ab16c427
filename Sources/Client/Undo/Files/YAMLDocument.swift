import YAML

/// Gives the events of a file of keys, whatever its notation.
protocol DocumentEvents: AnyObject {
    /// Must not be called after the end of the stream.
    func next() throws(YAMLFailure) -> YAMLEvent
}

/// Reads YAML up to the line `...`, and refuses what YAML would pass over in silence.
final class YAMLDocument: DocumentEvents {
    private static let portionSize = 1 << 14

    private let text: SavedText
    private lazy var events = YAMLEvents { [unowned self] () throws(YAMLFailure) in try nextPortion() }
    /// The lines before the document, which libyaml has to count.
    private var skippedCount: Int
    private var isEnded = false
    /// The lines that have a `#`, from that of the last event on.
    private var marked: [(number: Int, bytes: [UInt8])] = []

    init(_ text: SavedText) { (self.text, skippedCount) = (text, text.line - 1) }

    func next() throws(YAMLFailure) -> YAMLEvent {
        let event: YAMLEvent
        do { event = try events.next() } catch { throw explained(error) }
        if case .streamEnd = event.kind, try text.skipToDocument() != nil {
            throw YAMLFailure(
                line: text.line, reason: "this stands behind the line `...`, which ends the file")
        }
        guard case .scalar(let scalar, _) = event.kind, scalar.isPlain else { return event }
        marked.removeFirst(marked.prefix { $0.number < event.end.line }.count)
        guard let (number, bytes) = marked.first, number == event.end.line else { return event }
        let rest = String(decoding: bytes, as: UTF8.self).unicodeScalars.dropFirst(event.end.column)
            .drop(while: \.properties.isWhitespace)
        if rest.first == "#", rest.dropFirst().first?.properties.isWhitespace == false {
            throw YAMLFailure(
                line: number,
                reason: "# begins a comment; put the value in quotes, or a space behind the # of a comment")
        }
        return event
    }

    private func explained(_ failure: YAMLFailure) -> YAMLFailure {
        guard failure.line != nil else {
            return YAMLFailure(line: events.decodedLine, reason: failure.reason + "; save the file as UTF-8")
        }
        guard failure.reason.hasPrefix("found character") else { return failure }
        return YAMLFailure(
            line: failure.line, reason: failure.reason + "; look for a tab, or for ` or @ outside quotes")
    }

    private func nextPortion() throws(YAMLFailure) -> [UInt8] {
        var portion = [UInt8](repeating: 0x0a, count: skippedCount)
        skippedCount = 0
        while !isEnded, portion.count < Self.portionSize {
            let (number, start) = (text.line, portion.count)
            var line = try text.takeLine()
            if line.isConflictMarker { throw YAMLFailure(line: number, reason: SavedText.conflict) }
            isEnded = line.isEmpty || line.starts(with: "...".utf8) && line.dropFirst(3).first ?? 0 <= 0x20
            // Each terminal on the way adds a carriage return.
            let hasEnd = line.last == 0x0a
            while hasEnd, line.last == 0x0a || line.last == 0x0d { line.removeLast() }
            portion += line
            if hasEnd { portion.append(0x0a) }
            if line.contains(UInt8(ascii: "#")) { marked.append((number, Array(portion[start...]))) }
        }
        return portion
    }
}
