import DequeModule
import MVCC
import Scheduling
import Store

/// Lets another reader run ahead of its client into a `Spool`, and releases its pin when it has ended.
///
/// The bytes in the spool come before those of that reader. So while the spool has no room, the answer goes
/// on at the pace of its client.
final class SpoolingReader: MessageReader {
    private let source: any MessageReader
    private var spool: Spool
    private let pieceBytes: Int
    /// The sizes of the messages that the source has begun after the present one.
    private var laterSizes: Deque<Int> = []
    /// The bytes of the present message that are not drained.
    private var unsent: Int
    /// The bytes of the source's message that have not left the source.
    private var unmoved: Int
    private(set) var messageSize: Int?

    /// `unsent` bytes of the present message of `source` are still to be drained.
    init(_ source: any MessageReader, unsent: Int, pieceBytes: Int, in space: any SpoolSpace) {
        (self.source, self.unsent, self.pieceBytes) = (source, unsent, pieceBytes)
        (spool, unmoved, messageSize) = (Spool(in: space), unsent, source.messageSize)
    }

    var pin: ReadPin { source.pin }
    var workingBytes: Int { source.workingBytes }
    var listingCount: Int { source.listingCount }
    var pairCount: Int { source.pairCount }
    var copiedMessage: [UInt8]? { nil }
    var isLastMessage: Bool { source.isLastMessage && laterSizes.isEmpty }
    var readyBytes: Int { spool.isStalled ? 0 : min(unsent, spool.byteCount + source.readyBytes) }

    private var hasSourceEnded: Bool { source.isLastMessage && unmoved == 0 }
    /// After the pin has lapsed no compaction waits any more.
    private var canMove: Bool { source.readyBytes > 0 && pin.isIntact && spool.hasRoom }
    private var canMake: Bool { source.readyBytes == 0 && !hasSourceEnded && source.canAdvance }
    var canAdvance: Bool { messageSize == nil && !laterSizes.isEmpty || canMake || canMove }

    func advance(workMax: Int) throws(MVCCError) -> Int {
        var work = 1
        if canMake {
            // A message may be made although its first pairs are not in memory.
            defer {
                if unmoved == 0, let size = source.messageSize {
                    unmoved = size
                    laterSizes.append(size)
                }
            }
            work = try source.advance(workMax: workMax)
        } else if canMove {
            let piece = try source.drain(upTo: pieceBytes)
            spool.append(piece)
            unmoved -= piece.count
            work += piece.count / Cost.key
        }
        if hasSourceEnded { pin.release() }
        if messageSize == nil, let size = laterSizes.popFirst() { (messageSize, unsent) = (size, size) }
        return work
    }

    func releasePairs() {
        if unmoved > 0 { source.releasePairs() }
    }

    /// Returns 0 if the spool cannot be read.
    func drain(into buffer: UnsafeMutableRawBufferPointer) throws(MVCCError) -> Int {
        let count: Int
        if spool.isEmpty {
            count = try unsafe source.drain(into: buffer)
            unmoved -= count
        } else {
            let bytes = spool.removeFirst(upTo: buffer.count) ?? []
            // They are no more than the buffer holds.
            unsafe bytes.withUnsafeBytes { unsafe buffer.copyMemory(from: $0) }
            count = bytes.count
        }
        unsent -= count
        if unsent == 0 { messageSize = nil }
        return count
    }
}
