import Net

/// Asks an `HTTPProxy` for a tunnel to an endpoint (RFC 9110 §9.3.6), and then gives the connection up.
final class ProxyTunnel: ByteMachine {
    /// A proxy that sends more before the tunnel is in use is given up.
    private static let responseBytesMax = 64 << 10

    private let socket: Connection
    private let proxy: HTTPProxy
    private var request: ArraySlice<UInt8>
    private var response: [UInt8] = []
    private var done: ((_ failure: String?) -> Void)?

    /// Calls `done` once. Unless that gets a failure, it has to attach the next machine or close the socket.
    @discardableResult
    init(_ socket: Connection, _ proxy: HTTPProxy, to endpoint: Endpoint, done: @escaping (String?) -> Void) {
        (self.socket, self.proxy, self.done) = (socket, proxy, done)
        let target = endpoint.authority
        let login = proxy.credentials.map { "Proxy-Authorization: Basic \($0)\r\n" } ?? ""
        request = ArraySlice("CONNECT \(target) HTTP/1.1\r\nHost: \(target)\r\n\(login)\r\n".utf8)
        // A failure closes the socket, which `closed` reports.
        try? socket.attach(self)
        socket.requestFlush()
    }

    func produce(into buffer: UnsafeMutableRawBufferPointer) -> Int {
        let piece = request.prefix(buffer.count)
        // The piece is no longer than the buffer.
        unsafe buffer.copyBytes(from: piece)
        request.removeFirst(piece.count)
        return piece.count
    }

    func received(_ bytes: UnsafeRawBufferPointer) {
        unsafe response.append(contentsOf: bytes)
        if response.count > Self.responseBytesMax { return fail("sends a response that is too long") }
        guard let headEnd = response.firstRange(of: "\r\n\r\n".utf8)?.upperBound else { return }
        let statusLine = String(decoding: response.prefix { (0x20..<0x7f).contains($0) }, as: UTF8.self)
        guard statusLine.split(separator: " ").dropFirst().first == "200" else {
            return fail("answers \(statusLine)")
        }
        // A machine cannot be replaced during its own call.
        socket.loop.schedule(after: .zero) { [self] in
            guard let done = done.take() else { return }
            socket.replaceMachine(unread: Array(response[headEnd...])) { done(nil) }
        }
    }

    func inputEnded() { socket.close() }

    func closed() { fail("has closed the connection") }

    private func fail(_ reason: String) {
        done.take()?(proxy.failure(reason))
        socket.close()
    }
}

extension HTTPProxy {
    /// Names the variables, because they are often set for other programs.
    func failure(_ reason: String) -> String {
        "the proxy \(address.authority) of HTTPS_PROXY \(reason); NO_PROXY exempts an endpoint from it"
    }
}
