import Glibc
import Testing

@testable import Peers

/// A server that hangs up on the second request it gets, and answers all others; stepped by the test.
private final class FickleServer {
    let url: String
    private let listener: Int32
    private var connections: [Int32] = []
    private(set) var requests = 0

    init() throws {
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isListening = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { address in
                bind(listener, address, size) == 0 && listen(listener, 8) == 0
                    && getsockname(listener, address, &size) == 0
            }
        }
        try #require(isListening)
        self.listener = listener
        url = "http://127.0.0.1:\(UInt16(bigEndian: address.sin_port))"
    }

    deinit { for descriptor in connections + [listener] { close(descriptor) } }

    private func isReady(_ descriptor: Int32) -> Bool {
        var wanted = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        return poll(&wanted, 1, 0) == 1
    }

    /// Takes what has come.
    func turn() {
        if isReady(listener) { connections.append(accept(listener, nil, nil)) }
        for connection in connections where isReady(connection) {
            var bytes = [UInt8](repeating: 0, count: 4096)
            let count = read(connection, &bytes, 4096)
            if count > 0 { requests += 1 }
            if count <= 0 || requests == 2 {
                close(connection)
                connections.removeAll { $0 == connection }
            } else {
                let answer = Array("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n".utf8)
                _ = write(connection, answer, answer.count)
            }
        }
    }
}

@Suite struct `A request whose answer is lost` {
    /// It may have arrived: what a POST asks for would be done twice.
    @Test(arguments: ["GET", "POST"])
    func `is made again when it only asks`(method: String) throws {
        let village = try Village()
        let server = try FickleServer()
        let client = PeerClient(village.loop)
        var isAnswered: [Bool] = []
        for turn in 1...2 {
            client.request(method, url: server.url, path: "/", timeout: .seconds(5)) {
                if case .success = $0 { isAnswered.append(true) } else { isAnswered.append(false) }
            }
            #expect(
                village.run {
                    server.turn()
                    return isAnswered.count == turn
                })
        }
        #expect(isAnswered == [true, method == "GET"])
        #expect(server.requests == (method == "GET" ? 3 : 2))
        client.close()
    }
}
