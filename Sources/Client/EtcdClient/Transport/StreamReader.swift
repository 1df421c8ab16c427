import EtcdAPI
import HTTP

/// Reads the answers of a call whose requests are all known when it begins. The call ends with the reader.
package actor StreamReader {
    private let transport: Transport
    private let method: Method
    private let requests: [[UInt8]]
    private var call: Int?
    /// Until the first answer the call may be made again, once, with a new token or at another endpoint.
    private var mayAskAgain = true
    /// What came and was not read yet, the next one last.
    private var waiting: [[UInt8]] = []
    private var isBeingRead = false

    package init(_ client: Client, _ method: Method, _ requests: [[UInt8]]) {
        transport = client.transport
        self.method = method
        self.requests = requests
    }

    deinit {
        guard let call else { return }
        Task { [transport] in await transport.release(call) }
    }

    /// Begins the call unless it has begun, and returns its number.
    @discardableResult func open() async throws(EtcdError) -> Int {
        if let call { return call }
        let opened = try await transport.open(method, requests, isWhole: true)
        call = opened
        return opened
    }

    /// The next message, or nil after the last one.
    package func next() async throws(EtcdError) -> [UInt8]? {
        if isBeingRead { throw .secondReader }
        isBeingRead = true
        defer { isBeingRead = false }
        if waiting.isEmpty {
            switch try await receive() {
            case .messages(let messages): waiting = messages.reversed()
            case .ended(let status): if status.code != .ok { throw EtcdError(status) }
            }
        }
        return waiting.popLast()
    }

    private func receive() async throws(EtcdError) -> MessageStream.Next {
        let next = await transport.next(try await open())
        defer { mayAskAgain = false }
        guard mayAskAgain, case .ended(let status) = next else { return next }
        let mayMoveOn = status.code == .unavailable && transport.endpoints.count > 1
        guard await transport.forgetToken(after: status) || mayMoveOn || status == .refusedStream else {
            return next
        }
        if let refused = call.take() { await transport.release(refused) }
        return await transport.next(try await open())
    }
}
