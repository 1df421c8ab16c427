import EtcdAPI
import HTTP
import MVCC
import SwiftProtobuf
import Wire

/// A LeaderResponse that takes no memory while it is unread: its pair is read again for each piece that the
/// client takes. The stream is reset if a compaction removes the pair before that is done.
final class StoredLeader: MessageSource {
    let size: Int
    /// All bytes before the pair.
    private var head: [UInt8]
    private let key: [UInt8]
    private let modRevision: Int64
    private let reader: KeyspaceReader
    private var position = 0

    private static let pairField = 2

    /// `header` has the encoded field of that name. Nil if the pair is gone already.
    init?(header: [UInt8], _ pair: KeyValue, _ reader: KeyspaceReader) {
        (head, key, modRevision, self.reader) = (header, Array(pair.key), pair.modRevision, reader)
        guard let record = Self.record(key, modRevision, reader) else { return nil }
        head.appendBytesTag(Self.pairField)
        head.appendVarint(UInt64(record.count))
        size = head.count + record.count
    }

    func fill(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
        guard let bytes = position < head.count ? head : Self.record(key, modRevision, reader) else {
            return 0
        }
        let piece = bytes.dropFirst(position < head.count ? position : position - head.count).prefix(
            buffer.count)
        // The piece is no longer than the buffer.
        unsafe buffer.copyBytes(from: piece)
        position += piece.count
        return piece.count
    }

    func released() {}

    /// A compaction keeps a pair that is still the newest of its key.
    private static func record(_ key: [UInt8], _ modRevision: Int64, _ reader: KeyspaceReader) -> [UInt8]? {
        let revision = max(modRevision, reader.compactedRevision)
        // The span ends with the call.
        guard let record = try? unsafe reader.record(key.span.bytes, at: revision) else { return nil }
        return revision == modRevision || (try? KeyValue(serializedBytes: record))?.modRevision == modRevision
            ? record : nil
    }
}
