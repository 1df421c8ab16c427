import EtcdAPI

/// Writes one large message of a stream as a line of JSON, piece by piece.
///
/// etcd sends each message as one chunk of HTTP/1.1 or one frame of a WebSocket, and clients such as etcd3gw
/// parse these one by one. Both begin with their size, so the message is converted twice: to measure it, and
/// as the client reads it. Unless its service has had it measured, its protobuf is held meanwhile.
struct LineWriter {
    enum Framing {
        case plain
        case chunk
        /// The receiver of the text frames it, by `bytesLeft`.
        case sized
    }

    enum Step {
        /// It can go on at once.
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
    private var textSize: Int
    private var writtenSize = 0
    /// The parts that `writer` has not got yet. They are in reverse order once all are measured.
    private var parts: [[UInt8]] = []

    /// `textSize` is that of the whole line, if it is known.
    init(_ type: Schema.Message, size: Int, textSize: Int?, _ framing: Framing) {
        self.framing = framing
        self.textSize = textSize ?? 0
        writer = PiecewiseWriter(type, size: size, isLine: true)
        if framing != .plain, textSize == nil { measuring = writer }
    }

    /// The bytes that some events add to the line of a WatchResponse, each with its comma or bracket.
    static func textSize(ofEvents bytes: [UInt8], in type: Schema.Message) -> Int? {
        (try? ResponseWriter.json(bytes, as: type)).map { $0.count - #"{"events":[}"#.utf8.count }
    }

    /// The bytes of that line besides those of its events.
    static func textSize(ofHead bytes: [UInt8], in type: Schema.Message) -> Int? {
        (try? ResponseWriter.line(bytes, as: type)).map { $0.count + #","events":["#.utf8.count }
    }

    var isFinished: Bool { writer.isFinished }
    var holdsMessage: Bool { measuring != nil }
    /// Whether a part of the line is written.
    var hasBegun: Bool { writtenSize > 0 }
    /// What is still to be written of a line whose size was announced.
    var bytesLeft: Int? { hasBegun && framing != .plain ? textSize - writtenSize : nil }
    /// The bytes of the message that have not come yet.
    var missing: Int { measuring?.missing ?? writer.missing }

    mutating func add(_ part: [UInt8]) {
        guard measuring != nil else { return writer.add(part) }
        measuring?.add(part)
        parts.append(part)
    }

    /// Appends to `output` until that has about `limit` bytes or the line is finished.
    mutating func write(into output: inout [UInt8], limit: Int) -> Step {
        if measuring != nil { return measure() }
        if !hasBegun, framing == .chunk { output.beginChunk(size: textSize) }
        let before = output.count
        defer { writtenSize += output.count - before }
        while !writer.write(into: &output, limit: limit) {
            guard let part = parts.popLast() else { return .needsMore }
            writer.add(part)
        }
        if isFinished, framing == .chunk { output.endChunk() }
        return .wrote
    }

    private mutating func measure() -> Step {
        var text: [UInt8] = []
        let hasEnough = measuring?.write(into: &text, limit: Self.measuredBytesMax) == true
        textSize += text.count
        guard measuring?.isFinished == true else { return hasEnough ? .measured : .needsMore }
        measuring = nil
        parts.reverse()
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

    mutating func beginChunk(size: Int) { self += "\(String(size, radix: 16))\r\n".utf8 }

    mutating func endChunk() { self += "\r\n".utf8 }
}
