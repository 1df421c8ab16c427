import Journal
import Raft

/// What follows the envelope of a snapshot.
enum SnapshotForm: Equatable {
    /// A `.snap` file. Its version is 1, unless the receiver has said that it takes parts.
    case own(takesParts: Bool)
    /// A bbolt file. The envelope holds a v2 tree.
    case etcd
}

/// The bytes before a snapshot: a length and the raftpb.Message.
enum SnapshotEnvelope {
    static func encode(_ message: Message, tree: [UInt8] = [], size: Int = 0) -> [UInt8] {
        var wire = WireMessage(message)
        wire.snapshotData = tree
        wire.snapshotSize = UInt64(clamping: size)
        var bytes: [UInt8] = []
        bytes.appendBigEndian(0)
        bytes.append(wire)
        bytes.replaceBigEndian(at: 0, UInt64(bytes.count - 8))
        return bytes
    }
}

/// Why a snapshot's envelope is refused.
enum EnvelopeError: Error, Equatable {
    case tooLarge
    case malformed
    case wrongType
}

/// Reads the envelope of a body, however that is split.
struct EnvelopeDecoder {
    private let bytesMax: UInt64
    private var bytes: [UInt8] = []
    /// The data of the snapshot in the message, once that is whole.
    private(set) var tree: [UInt8] = []
    /// About the bytes that follow; 0 if the sender does not tell.
    private(set) var snapshotSize = 0

    init(bytesMax: Int) { self.bytesMax = UInt64(bytesMax) }

    /// The message and what follows it in the bytes so far, once it is whole.
    mutating func receive(_ piece: [UInt8]) throws(EnvelopeError) -> (message: Message, rest: [UInt8])? {
        bytes += piece
        // Safe: spans end with their calls.
        guard let size = unsafe bytes.span.bytes.bigEndian(at: 0) else { return nil }
        guard size <= bytesMax else { throw .tooLarge }
        let end = 8 + Int(size)
        guard bytes.count >= end else { return nil }
        let message: Message?
        do throws(MessageError) {
            let wire = unsafe try WireMessage.decode(bytes.span.bytes.extracting(8..<end))
            (message, tree) = (try wire?.message(), wire?.snapshotData ?? [])
            snapshotSize = Int(clamping: wire?.snapshotSize ?? 0)
        } catch {
            throw .malformed
        }
        guard let message else { throw .malformed }
        guard case .snapshot = message.payload else { throw .wrongType }
        return (message, Array(bytes[end...]))
    }
}
