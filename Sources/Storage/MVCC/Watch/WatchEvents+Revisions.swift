import Wire

extension WatchEvents {
    /// The events of each revision by themselves. Returns nil if all have the same revision, or if the first
    /// one is not after `revision`.
    package func splitByRevision(ifAfter revision: Int64) -> [WatchEvents]? {
        guard let content, let lastStart = content.borders.last else { return nil }
        var present = firstRevision
        guard present > revision, modRevision(ofEventAt: lastStart) != present else { return nil }
        var parts = [WatchEvents()]
        for (start, end) in zip([0] + content.borders, ends) {
            let next = modRevision(ofEventAt: start)
            if next != present { parts.append(WatchEvents()) }
            present = next
            var event = WatchEvents()
            event.content = Content(Array(content.bytes[start..<end]))
            parts[parts.count - 1].append(event)
        }
        return parts
    }

    package var firstRevision: Int64 { modRevision(ofEventAt: 0) }

    /// Reads `events.kv.mod_revision`.
    private func modRevision(ofEventAt start: Int) -> Int64 {
        guard case .bytes(let event)? = field(11, in: start..<byteCount)?.value,
            case .bytes(let pair)? = field(2, in: event)?.value,
            case .varint(let revision)? = field(3, in: pair)?.value
        else { return 0 }
        return Int64(bitPattern: revision)
    }

    private func field(_ number: Int, in range: Range<Int>) -> WireField? {
        let bytes = bytes
        var cursor = WireCursor(range: range)
        // The span ends with the call.
        while let field = try? unsafe cursor.next(in: bytes.span.bytes) {
            if field.number == number { return field }
        }
        return nil
    }
}
