import EtcdAPI
import SwiftProtobuf
import Wire
import FoundationEssentials

/// The database of a member, part by part. Whole, it is a file for `etcdutl snapshot restore`.
public struct Snapshot: AsyncSequence, Sendable {
    public struct Part: Sendable {
        public let bytes: Bytes
        /// How many follow; the last part also holds the checksum of all before.
        public let remaining: UInt64
        /// The version that wrote the database; empty from servers before 3.6.
        public let version: String
        /// Whether the member has reached no majority, so that writes may be missing. etcd never tells.
        public let isUnconfirmed: Bool
    }

    public typealias Element = Part
    public typealias Failure = EtcdError

    public struct AsyncIterator: AsyncIteratorProtocol {
        public typealias Element = Part
        public typealias Failure = EtcdError

        fileprivate let reader: StreamReader

        public mutating func next(
            isolation actor: isolated (any Actor)? = #isolation
        ) async throws(EtcdError) -> Part? {
            guard let message = try await reader.next() else { return nil }
            let part: SnapshotResponse = try decoded(message)
            let unknown = try? Fields(decoding: Array(part.unknownFields.data))
            return Part(
                bytes: Bytes(part.blob), remaining: part.remainingBytes, version: part.version,
                isUnconfirmed: unknown?.number(SnapshotResponse.unconfirmedNumber) == 1)
        }
    }

    let reader: StreamReader

    /// A snapshot is read once.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(reader: reader) }
}
