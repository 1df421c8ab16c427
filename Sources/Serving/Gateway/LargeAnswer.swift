import EtcdAPI
import HTTP
import Net
import Scheduling

/// An answer that is written in pieces.
protocol AnswerSource: WebStreamSource {
    /// The connection for which its memory counts.
    var share: Share? { get }
    /// As `produce`. Returns how many bytes its last line lacks, if that is unfinished and measured.
    func produceLines(into output: inout [UInt8], limit: Int) -> Int?
}

/// An answer that is too large to be held: read from its source, turned into JSON and written field by field,
/// as the client takes it.
///
/// Over HTTP/1.1 etcd sends it as one chunk, and clients such as Perl's Net::Etcd parse only one. A chunk
/// begins with its size, so the message is read and converted twice, and the first text is only counted.
final class LargeAnswer: AnswerSource {
    private enum Chunking {
        case undecided
        /// The text has `size` bytes so far. `second` writes it for the client.
        case measuring(size: Int, second: PiecewiseWriter)
        case oneChunk
        case pieces
    }

    /// A larger message comes in several chunks, because its client would wait long for the first byte.
    private static let oneChunkBytesMax = 16 << 20
    private static let readBytes = 64 * 1024
    /// A client that takes nothing for so long is cut off, as one of gRPC is.
    private static let stallTimeout: Duration = .seconds(60)

    let share: Share?
    private let source: any MessageSource
    private let loop: EventLoop
    private var writer: PiecewiseWriter
    /// It takes the place of what the call has reserved, which ends before its answer.
    private var memory: Reservation?
    private var stream: WebStream?
    private var watchdog: Timer?
    private var hasProgressed = false
    private var chunking = Chunking.undecided

    var mayEndAnywhere: Bool { false }
    var isFinished: Bool { writer.isFinished }

    init(_ source: any MessageSource, _ type: Schema.Message, _ loop: EventLoop, of call: GRPCCall) {
        self.source = source
        self.loop = loop
        writer = PiecewiseWriter(type, size: source.size, isLine: false)
        share = call.account?.share
        guard let share else { return }
        let held = source is HeldMessage ? source.size : share.scheduler.limits.readAnswerBytes
        memory = Reservation(held + 2 * Self.readBytes, of: .answers, for: share)
    }

    func begin(_ responder: WebResponder) {
        stream = responder.stream(WebResponse(status: 200, headers: WebResponse.answerHeaders), self)
        watch()
    }

    private func watch() {
        hasProgressed = false
        watchdog = loop.schedule(after: Self.stallTimeout) { [weak self] in
            guard let self else { return }
            if hasProgressed || isStarved { return watch() }
            stream?.host?.report(.stalledResponse)
            stream?.close()
        }
    }

    func produce(into output: inout [UInt8], limit: Int) {
        hasProgressed = true
        while !writer.write(into: &output, limit: limit) {
            if isStarved { return source.whenReady { [weak self] in self?.resume() } }
            guard readMore() else {
                stream?.close()  // the source failed, and a part of the answer has left
                return
            }
        }
    }

    func produceChunks(into output: inout [UInt8], limit: Int) -> Bool {
        switch chunking {
        case .undecided:
            let isMeasured = source.size <= Self.oneChunkBytesMax && source.repeatOnce()
            chunking = isMeasured ? .measuring(size: 0, second: writer) : .pieces
            return produceChunks(into: &output, limit: limit)
        case .measuring(let size, let second):
            var text: [UInt8] = []
            produce(into: &text, limit: Self.readBytes)
            if writer.isFinished {
                output.beginChunk(size: size + text.count)
                (chunking, writer) = (.oneChunk, second)
            } else {
                chunking = .measuring(size: size + text.count, second: second)
                // Other connections have their turn before the next portion.
                if !text.isEmpty { stream?.requestFlush() }
            }
        case .oneChunk:
            produce(into: &output, limit: limit)
            if writer.isFinished { output.endChunk() }
        case .pieces: return false
        }
        return true
    }

    func produceLines(into output: inout [UInt8], limit: Int) -> Int? {
        produce(into: &output, limit: limit)
        return nil
    }

    /// True while the source has not made its next bytes.
    private var isStarved: Bool { writer.missing > 0 && source.readyBytes == 0 }

    private func resume() {
        hasProgressed = true
        stream?.requestFlush()
    }

    private func readMore() -> Bool {
        guard writer.missing > 0 else { return false }
        let piece = source.read(upTo: min(writer.missing, source.readyBytes, Self.readBytes))
        writer.add(piece)
        return !piece.isEmpty
    }

    func closed() {
        source.released()
        memory = nil
        if let watchdog = watchdog.take() { loop.cancel(watchdog) }
        stream = nil
    }
}

/// A message that is in memory already.
final class HeldMessage: MessageSource {
    let size: Int
    private var rest: ArraySlice<UInt8>
    private var repetition: ArraySlice<UInt8>?

    init(_ bytes: [UInt8]) { (size, rest) = (bytes.count, bytes[...]) }

    func fill(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
        // The buffer does not reach beyond the end of the message.
        unsafe rest.prefix(buffer.count).withUnsafeBytes { unsafe buffer.copyMemory(from: $0) }
        rest = rest.dropFirst(buffer.count)
        if rest.isEmpty { rest = repetition.take() ?? [] }
        return buffer.count
    }

    func repeatOnce() -> Bool {
        repetition = rest
        return true
    }

    func released() { (rest, repetition) = ([], nil) }
}
