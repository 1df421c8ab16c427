import Net

/// One of the two connections of a forwarded stream. What it receives is sent on the other one.
///
/// When one connection ends, the other one is closed too, after everything received before was sent.
final class ForwardedStream: ByteMachine {
    /// The number of bytes waiting for the other connection at which reading stops.
    private static let waitingMax = 256 * 1024
    /// After so many bytes at once the next ones are moved by the kernel. For fewer that takes more calls.
    private static let bulkMin = 16 * 1024

    private static let tlsHandshake: UInt8 = 22
    private static let http2Preface = Array("PRI".utf8)

    /// The connection until it is closed.
    private var connection: Connection?
    private weak var other: ForwardedStream?
    /// Bytes of the other connection that are not sent yet.
    private var waiting: [UInt8] = []
    private var start = 0
    /// The first bytes that were received, as many as tell the protocol.
    private var opening: [UInt8] = []
    private var hasResponse = false

    private let pipe: Shortcut.Pipe

    private init(_ connection: Connection, _ pipe: Shortcut.Pipe) {
        (self.connection, self.pipe) = (connection, pipe)
    }

    /// Connects two connections that have no machine yet, and returns the client's side.
    static func join(_ client: Connection, _ member: Connection, through pipe: Shortcut.Pipe)
        -> ForwardedStream
    {
        let (here, there) = (ForwardedStream(client, pipe), ForwardedStream(member, pipe))
        (here.other, there.other) = (there, here)
        do throws(NetError) {
            try client.attach(here)
            try member.attach(there)
        } catch {
            client.close()
            member.close()
        }
        return here
    }

    /// Whether this side has begun TLS or HTTP/2, to which a server responds at once, and has heard nothing.
    var awaitsHandshake: Bool {
        (opening.first == Self.tlsHandshake || opening == Self.http2Preface) && !hasResponse
    }

    func received(_ bytes: UnsafeRawBufferPointer) {
        guard let other else { return }
        if opening.isEmpty { opening = unsafe Array(bytes.prefix(Self.http2Preface.count)) }
        other.hasResponse = true
        unsafe other.waiting.append(contentsOf: bytes)
        other.connection?.requestFlush()
        if other.waiting.count - other.start > Self.waitingMax { connection?.pauseReading() }
    }

    func inputEnded() { other?.connection?.closeWhenFlushed() }

    func produce(into buffer: UnsafeMutableRawBufferPointer) -> Int {
        let count = min(buffer.count, waiting.count - start)
        let range = start..<start + count
        unsafe waiting.withUnsafeBytes { unsafe buffer.copyMemory(from: .init(rebasing: $0[range])) }
        start += count
        if start == waiting.count {
            if start >= Self.bulkMin, let connection {
                other?.connection?.shortcut = Shortcut(to: connection, through: pipe)
            }
            waiting.removeAll(keepingCapacity: waiting.capacity <= Self.waitingMax)
            start = 0
            other?.connection?.resumeReading()
        }
        return count
    }

    func closed() {
        connection = nil
        (waiting, start) = ([], 0)
        other?.connection?.closeWhenFlushed()
    }
}
