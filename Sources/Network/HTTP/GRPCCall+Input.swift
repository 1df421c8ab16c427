/// The messages of a call that its handler has not accepted yet, the oldest first.
final class InputBacklog {
    /// Each message follows its length. An array for each would take many times the size of a small one.
    private var bytes: [UInt8] = []
    private var start = 0
    /// True if the client has ended its side behind these messages.
    var isLast = false
    var isBeingDelivered = false

    private static let lengthBytes = 4

    var byteCount: Int { bytes.count - start }

    func append(_ message: borrowing RawSpan) {
        for place in (0..<Self.lengthBytes).reversed() {
            bytes.append(UInt8(truncatingIfNeeded: message.byteCount >> (8 * place)))
        }
        // The bytes are copied within the closure.
        unsafe message.withUnsafeBytes { unsafe bytes.append(contentsOf: $0) }
    }

    func removeFirst() -> [UInt8] {
        let first = start + Self.lengthBytes
        start = first + bytes[start..<first].reduce(0) { $0 << 8 | Int($1) }
        let message = Array(bytes[first..<start])
        if start > byteCount { (bytes, start) = (Array(bytes[start...]), 0) }
        return message
    }
}

/// Slows down a client that sends faster than it is answered.
///
/// While messages wait in the backlog the stream gets no window, so at most one window of them comes. They
/// count as `partialBytes` of the connection. Other streams of the connection go on.
extension GRPCCall {
    /// The bytes of a backlog that are delivered in one pass: as many as one read of a socket brings.
    private static let portionBytes = 64 * 1024

    /// Whether messages of the client wait for the handler.
    package var hasBacklog: Bool { backlog != nil }

    /// Passes a message to the handler, or keeps it until the handler accepts it.
    func offer(_ message: borrowing RawSpan) {
        guard let handler else { return }
        if backlog == nil, !awaitsRoom, handler.acceptsMessage(self) { return handler.message(self, message) }
        let backlog = backlog ?? InputBacklog()
        (self.backlog, isInputPaused) = (backlog, true)
        let before = backlog.byteCount
        backlog.append(message)
        guard let session else { return }
        session.partialBytes += backlog.byteCount - before
        if session.partialBytes > session.limits.partialBytesMax { abort(.tooManyUnfinishedBytes) }
    }

    /// Tells the handler that no message follows, after it has got those that wait.
    package func endInput() {
        if let backlog { backlog.isLast = true } else { handler?.halfClosed(self) }
    }

    /// Delivers waiting messages while the handler accepts them. It may be called from within the handler.
    package func resumeInput() {
        guard let backlog, !backlog.isBeingDelivered, !awaitsRoom else { return }
        backlog.isBeingDelivered = true
        defer { backlog.isBeingDelivered = false }
        let portionEnd = backlog.byteCount - Self.portionBytes
        while backlog.byteCount > 0 {
            guard let handler, handler.acceptsMessage(self) else { return }
            let before = backlog.byteCount
            if before <= portionEnd, let session { return session.reviewSoon() }
            let message = backlog.removeFirst()
            session?.partialBytes -= before - backlog.byteCount
            // The span ends with the call.
            unsafe handler.message(self, message.span.bytes)
        }
        dropBacklog()
        if backlog.isLast { handler?.halfClosed(self) }
    }

    /// Forgets the messages that wait, and lets the client send again.
    func dropBacklog() {
        guard let backlog = backlog.take() else { return }
        session?.partialBytes -= backlog.byteCount
        session?.resumeInput(of: self)
        inner?.reader?.backlogEnded()
    }
}
