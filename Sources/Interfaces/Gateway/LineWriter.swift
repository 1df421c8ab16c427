import EtcdAPI

/// Writes one large message of a stream as a line of JSON, piece by piece.
///
/// etcd sends each message as one chunk of HTTP/1.1, and clients such as etcd3gw parse chunk by chunk. A
/// chunk begins with its size, so the message is converted twice: to measure it, and as the client reads it.
/// Meanwhile its protobuf is held, but not its JSON.
struct LineWriter {
    enum Framing {
        case plain
        case oneChunk
        /// A chunk for each piece, for a message that is too large to be held.
        case manyChunks
    }

    enum Step {
        /// The output has grown.
        case wrote
        /// A portion was measured. Other connections should have their turn now.
        case measured
        case needsMore
    }

    private static let measuredBytesMax = 256 * 1024

    private let framing: Framing
    private var writer: PiecewiseWriter
    /// The first conversion, until it has ended, and the size of its text so far.
    private var measuring: PiecewiseWriter?
    private var textSize = 0
    /// The parts that `writer` has not got yet. They are in reverse order once all are measured.
    private var parts: [[UInt8]] = []

    init(_ type: Schema.Message, size: Int, _ framing: Framing) {
        self.framing = framing
        writer = PiecewiseWriter(type, size: size, isLine: true)
        if framing == .oneChunk { measuring = writer }
    }

    var isFinished: Bool { writer.isFinished }
    /// Whether a part of the line is written.
    var hasBegun: Bool { measuring == nil }
    /// The bytes of the message that have not come yet.
    var missing: Int { measuring?.missing ?? writer.missing }

    mutating func add(_ part: [UInt8]) {
        guard measuring != nil else { return writer.add(part) }
        measuring?.add(part)
        parts.append(part)
    }

    /// Appends to `output` until that has about `limit` bytes or the line is finished.
    mutating func write(into output: inout [UInt8], limit: Int) -> Step {
        if measuring != nil { return measure(announcingTo: &output) }
        if framing == .manyChunks {
            var text: [UInt8] = []
            let hasEnough = writer.write(into: &text, limit: limit - output.count)
            output.appendChunk(text)
            return hasEnough ? .wrote : .needsMore
        }
        while !writer.write(into: &output, limit: limit) {
            guard let part = parts.popLast() else { return .needsMore }
            writer.add(part)
        }
        if isFinished, framing == .oneChunk { output.endChunk() }
        return .wrote
    }

    private mutating func measure(announcingTo output: inout [UInt8]) -> Step {
        var text: [UInt8] = []
        let hasEnough = measuring?.write(into: &text, limit: Self.measuredBytesMax) == true
        textSize += text.count
        guard measuring?.isFinished == true else { return hasEnough ? .measured : .needsMore }
        measuring = nil
        parts.reverse()
        output.beginChunk(size: textSize)
        return .wrote
    }
}

/// The chunks of RFC 9112 section 7.1.
extension [UInt8] {
    /// Appends nothing for an empty `text`, because an empty chunk would end the body.
    mutating func appendChunk(_ text: [UInt8]) {
        if text.isEmpty { return }
        beginChunk(size: text.count)
        self += text
        endChunk()
    }

    fileprivate mutating func beginChunk(size: Int) { self += "\(String(size, radix: 16))\r\n".utf8 }

    fileprivate mutating func endChunk() { self += "\r\n".utf8 }
}
