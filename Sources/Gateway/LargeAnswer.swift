import HTTP
import Net
import Wire

/// An answer that is too large to be held: read from its source, turned into JSON and written field by field,
/// as the client takes it.
final class LargeAnswer: WebStreamSource {
    private static let readBytes = 64 * 1024
    /// A client that takes nothing for so long is cut off, as one of gRPC is.
    private static let stallTimeout: Duration = .seconds(60)

    private let source: any MessageSource
    private let loop: EventLoop
    /// Of the source.
    private var unread: Int
    /// What is read and not written yet begins at `position`.
    private var bytes: [UInt8] = []
    private var position = 0
    private var writer = ResponseWriter()
    private var object: ResponseWriter.Object
    private var hasBegun = false
    private(set) var isFinished = false
    private var stream: WebStream?
    private var watchdog: Timer?
    private var hasProgressed = false

    var mayEndAnywhere: Bool { false }

    init(_ source: any MessageSource, _ type: Schema.Message, _ loop: EventLoop) {
        self.source = source
        self.loop = loop
        unread = source.size
        object = ResponseWriter.Object(type)
    }

    func begin(_ responder: WebResponder) {
        stream = responder.stream(WebResponse(status: 200, headers: WebResponse.answerHeaders), self)
        watch()
    }

    private func watch() {
        hasProgressed = false
        watchdog = loop.schedule(after: Self.stallTimeout) { [weak self] in
            guard let self else { return }
            if hasProgressed || isStarved { watch() } else { stream?.close() }
        }
    }

    func produce(into output: inout [UInt8], limit: Int) {
        hasProgressed = true
        swap(&output, &writer.json.bytes)
        defer { swap(&output, &writer.json.bytes) }
        if !hasBegun { writer.begin() }
        hasBegun = true
        while writer.json.bytes.count < limit, !isFinished {
            if writeField() { continue }
            if isStarved { return source.whenReady { [weak self] in self?.resume() } }
            guard readMore() else {
                stream?.close()  // the source failed, and a part of the answer has left
                return
            }
        }
    }

    /// True while the source has not made its next bytes.
    private var isStarved: Bool { unread > 0 && source.readyBytes == 0 }

    private func resume() {
        hasProgressed = true
        stream?.requestFlush()
    }

    /// Writes the next field, or the end; false when more has to be read first.
    private func writeField() -> Bool {
        let bytes = bytes
        var cursor = WireCursor(range: position..<bytes.count)
        do throws(WireError) {
            // Each span ends with its call.
            guard let field = unsafe try cursor.next(in: bytes.span.bytes) else {
                guard unread == 0 else { return false }
                writer.end(object)
                isFinished = true
                return true
            }
            unsafe try writer.append(field, of: bytes.span.bytes, to: &object)
            position = cursor.offset
            return true
        } catch {
            return false
        }
    }

    private func readMore() -> Bool {
        guard unread > 0 else { return false }
        bytes.removeFirst(position)
        position = 0
        // A field that did not fit is read in growing steps.
        let piece = source.read(upTo: min(unread, source.readyBytes, max(Self.readBytes, bytes.count)))
        unread -= piece.count
        bytes += piece
        return !piece.isEmpty
    }

    func closed() {
        source.released()
        if let watchdog = watchdog.take() { loop.cancel(watchdog) }
        stream = nil
    }
}
