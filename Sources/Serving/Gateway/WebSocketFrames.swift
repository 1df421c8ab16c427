/// Frames of a WebSocket, as a server reads and writes them (RFC 6455 section 5.2):
///
///     bits  field
///     1     FIN: the message's last frame
///     3     0
///     4     opcode
///     1     masked: always, from a client
///     7     length; 126: the next 16 bits, 127: the next 64 bits
///     32    mask, from a client
///     …     payload
enum WebSocketFrames {
    enum Opcode: UInt8 { case more, text, binary, close = 8, ping, pong }

    /// Why a connection is closed; the numbers of RFC 6455 section 7.4.1.
    enum Ending: UInt16, Error { case normal = 1000, protocolError = 1002, tooBig = 1009 }

    /// A whole message, or a frame that is no part of one.
    struct Message: Equatable {
        let opcode: Opcode
        let payload: [UInt8]
    }

    static func append(
        _ opcode: Opcode, _ payload: some Collection<UInt8>, isLast: Bool = true, to output: inout [UInt8]
    ) {
        appendHead(opcode, size: payload.count, isLast: isLast, to: &output)
        output += payload
    }

    static func appendHead(_ opcode: Opcode, size: Int, isLast: Bool = true, to output: inout [UInt8]) {
        output.append((isLast ? 0x80 : 0) | opcode.rawValue)
        switch size {
        case ..<126: output.append(UInt8(size))
        case ..<65_536:
            output.append(126)
            output.appendBigEndian(UInt64(size), bytes: 2)
        default:
            output.append(127)
            output.appendBigEndian(UInt64(size), bytes: 8)
        }
    }

    static func appendClose(_ ending: Ending, to output: inout [UInt8]) {
        append(.close, [UInt8(ending.rawValue >> 8), UInt8(ending.rawValue & 255)], to: &output)
    }

    /// Answers a client's close frame with its code. A code that must not be sent, such as 1005, or a reason
    /// that is no UTF-8 is an error of the protocol (RFC 6455 sections 5.5.1 and 7.4).
    static func appendClose(answering payload: [UInt8], to output: inout [UInt8]) {
        guard payload.count >= 2 else { return append(.close, [UInt8](), to: &output) }
        let isText = String(validating: payload.dropFirst(2), as: UTF8.self) != nil
        switch Int(payload[0]) << 8 | Int(payload[1]) {
        case 1000...1003, 1007...1013, 3000...4999:
            if isText { return append(.close, payload.prefix(2), to: &output) }
        default: break
        }
        appendClose(.protocolError, to: &output)
    }

    /// Puts a client's frames together, wherever the bytes are split.
    struct Reader {
        let messageBytesMax: Int
        /// What has come behind the last whole frame.
        private var unread: ArraySlice<UInt8> = []
        /// The first opcode and what has come of a message in several frames.
        private var firstOpcode: Opcode?
        private var partial: [UInt8] = []

        init(messageBytesMax: Int) { self.messageBytesMax = messageBytesMax }

        var heldBytes: Int { unread.count + partial.count }

        mutating func append(_ piece: [UInt8]) { unread += piece }

        /// The next message, nil until it is whole.
        mutating func next() throws(Ending) -> Message? {
            while let frame = try nextFrame() {
                if frame.opcode.rawValue >= Opcode.close.rawValue {
                    return Message(opcode: frame.opcode, payload: frame.payload)
                }
                guard (frame.opcode == .more) == (firstOpcode != nil) else { throw .protocolError }
                let opcode = firstOpcode.take() ?? frame.opcode
                partial += frame.payload
                guard partial.count <= messageBytesMax else { throw .tooBig }
                if frame.isLast {
                    defer { partial = [] }
                    return Message(opcode: opcode, payload: partial)
                }
                firstOpcode = opcode
            }
            return nil
        }

        private typealias Frame = (opcode: Opcode, isLast: Bool, payload: [UInt8])

        private mutating func nextFrame() throws(Ending) -> Frame? {
            // The longest head of a frame.
            let bytes = Array(unread.prefix(14))
            guard bytes.count >= 2 else { return nil }
            let isLast = bytes[0] & 0x80 != 0
            guard bytes[0] & 0x70 == 0, bytes[1] & 0x80 != 0, let opcode = Opcode(rawValue: bytes[0] & 15)
            else {
                throw .protocolError
            }
            var length = Int(bytes[1] & 127)
            if opcode.rawValue >= Opcode.close.rawValue, !isLast || length > 125 { throw .protocolError }
            let lengthBytes = length == 126 ? 2 : length == 127 ? 8 : 0
            let start = 2 + lengthBytes + 4
            guard bytes.count >= start else { return nil }
            if lengthBytes > 0 {
                let long = bytes[2..<2 + lengthBytes].reduce(0 as UInt64) { $0 << 8 | UInt64($1) }
                guard long <= UInt64(messageBytesMax) else { throw .tooBig }
                length = Int(long)
            }
            guard unread.count >= start + length else { return nil }
            let mask = Array(bytes[start - 4..<start])
            var payload = Array(unread.dropFirst(start).prefix(length))
            for index in payload.indices { payload[index] ^= mask[index & 3] }
            unread = unread.count > start + length ? unread.dropFirst(start + length) : []
            return (opcode, isLast, payload)
        }
    }
}

extension [UInt8] {
    fileprivate mutating func appendBigEndian(_ value: UInt64, bytes: Int) {
        for place in (0..<bytes).reversed() { append(UInt8(truncatingIfNeeded: value >> UInt64(8 * place))) }
    }
}
