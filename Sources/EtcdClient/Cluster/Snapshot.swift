import EtcdAPI
import FoundationEssentials
import HTTP

/// The database of a member, part by part. Whole, it is a file for `etcdutl snapshot restore`.
public struct Snapshot: AsyncSequence, Sendable {
    public struct Part: Sendable {
        public let bytes: Bytes
        /// How many follow; the last part also holds the checksum of all before.
        public let remaining: UInt64
        /// The version that wrote the database; empty from servers before 3.6.
        public let version: String
    }

    public typealias Element = Part
    public typealias Failure = EtcdError

    public struct AsyncIterator: AsyncIteratorProtocol {
        public typealias Element = Part
        public typealias Failure = EtcdError

        fileprivate let reader: SnapshotReader

        public mutating func next(
            isolation actor: isolated (any Actor)? = #isolation
        ) async throws(EtcdError) -> Part? {
            try await reader.next()
        }
    }

    let reader: SnapshotReader

    /// A snapshot is read once.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(reader: reader) }
}

/// Reads the call that brings a snapshot.
actor SnapshotReader {
    private let transport: Transport
    private var call: Int
    /// Until the first answer the call may be made again, once, with a new token.
    private var mayAskAgain = true
    /// What came and was not read yet, the next one last.
    private var waiting: [[UInt8]] = []

    init(_ transport: Transport, _ call: Int) {
        self.transport = transport
        self.call = call
    }

    deinit {
        let (transport, call) = (transport, call)
        Task { await transport.release(call) }
    }

    func next() async throws(EtcdError) -> Snapshot.Part? {
        if waiting.isEmpty {
            switch try await receive() {
            case .messages(let messages): waiting = messages.reversed()
            case .ended(let status):
                guard status.code == .ok else { throw EtcdError(status) }
                return nil
            }
        }
        guard let message = waiting.popLast() else { return nil }
        let part: SnapshotResponse = try decoded(message)
        return Snapshot.Part(bytes: Bytes(part.blob), remaining: part.remainingBytes, version: part.version)
    }

    private func receive() async throws(EtcdError) -> MessageStream.Next {
        let next = await transport.next(call)
        defer { mayAskAgain = false }
        guard mayAskAgain, case .ended(let status) = next, await transport.forgetToken(after: status) else {
            return next
        }
        await transport.release(call)
        call = try await transport.open(.snapshot, [[]], isWhole: true)
        return await transport.next(call)
    }
}
