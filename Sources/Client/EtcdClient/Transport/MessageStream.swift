import EtcdAPI
import HTTP
import Invariants
import Net

/// A call with any number of answers, which wait here until they are asked for.
///
/// When they are more than `heldMax` bytes the server is told no more room (HTTP/2's window of the stream),
/// so that a slow reader costs a bounded memory: at most a window more.
final class MessageStream: GRPCResponseHandler {
    /// What a reader gets: at least one message, or how the call ended.
    enum Next: Sendable {
        case messages([[UInt8]])
        case ended(GRPCStatus)
    }

    private static let heldMax = 1024 * 1024

    private(set) var messages: [[UInt8]] = []
    private var heldBytes = 0
    private var reader: CheckedContinuation<Next, Never>?
    private var end: GRPCStatus?
    private(set) var call: GRPCClientCall?

    func begin(_ call: GRPCClientCall) {
        if call.isOpen { self.call = call }
    }

    /// Gives the reader what there is, now or when it comes. One reader at a time.
    func read(_ continuation: CheckedContinuation<Next, Never>) {
        invariant(
            reader == nil, "Two tasks read the same stream at once, but each message goes to one reader.")
        if !messages.isEmpty {
            continuation.resume(returning: .messages(takeMessages()))
        } else if let end {
            continuation.resume(returning: .ended(end))
        } else {
            reader = continuation
        }
    }

    private func takeMessages() -> [[UInt8]] {
        let taken = messages
        messages = []
        heldBytes = 0
        call?.resumeInput()
        return taken
    }

    func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) {
        let message = call.keep(bytes)
        if let reader = reader.take() { return reader.resume(returning: .messages([message])) }
        messages.append(message)
        heldBytes += message.count
        if heldBytes >= Self.heldMax { call.pauseInput() }
    }

    func ended(_ call: GRPCClientCall, _ status: GRPCStatus) {
        self.call = nil
        end = status
        reader.take()?.resume(returning: .ended(status))
    }
}

extension Transport {
    /// Begins a call with these messages; the answers are read by its number until `release`.
    func open(
        _ method: Method, _ requests: [[UInt8]], isWhole: Bool = false
    ) async throws(EtcdError) -> Int {
        _ = try failover()
        try await prepareToken(configuration.timeout.map { MonotonicTime.now() + $0 })
        let number = nextNumber()
        let stream = MessageStream()
        let call = try failover().open(method, stream)
        stream.begin(call)
        streams[number] = stream
        for request in requests { call.send(request) }
        if isWhole { call.halfClose() }
        return number
    }

    /// What came next; also after a cancellation, which ends the call.
    func next(_ number: Int) async -> MessageStream.Next {
        guard let stream = streams[number] else { return .ended(GRPCStatus(.cancelled, "context canceled")) }
        return await withTaskCancellationHandler {
            await read(stream)
        } onCancel: {
            Task { await cancelStream(number) }
        }
    }

    /// A method of its own, so that it runs on this actor: a closure that does not use `self` would read the
    /// stream on any thread, while the loop adds to it.
    private func read(_ stream: MessageStream) async -> MessageStream.Next {
        await withCheckedContinuation { stream.read($0) }
    }

    func hasMessages(_ number: Int) -> Bool { streams[number]?.messages.isEmpty == false }

    func send(_ message: [UInt8], to number: Int) { streams[number]?.call?.send(message) }

    private func cancelStream(_ number: Int) { streams[number]?.call?.cancel() }

    /// Ends the call if it has not ended; nobody reads it any more.
    func release(_ number: Int) { streams.removeValue(forKey: number)?.call?.cancel() }
}
