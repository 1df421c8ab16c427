import MVCC

/// A RangeResponse that is written in pieces. Its size is known at once, and its bytes are made when they are
/// needed. Pairs go from the database straight into the buffers they are asked for with; a small one that
/// does not fit into the rest of one is made in a piece of its own, a large one is copied part by part, so
/// that memory grows neither with the answer nor with its values.
package final class RangeBody {
    /// Bytes of the whole message.
    package let size: Int
    private let answer: RangeAnswer
    /// The header, a small pair across two buffers, the head of a large one, or the tail.
    private var piece: [UInt8]
    private var pieceOffset = 0
    private var nextPair = 0
    /// How much is written of the record of `nextPair`, where that is a large one whose head is in `piece`.
    private var recordOffset: Int?
    private var isTailWritten = false
    private var isReleased = false

    /// Larger records are not copied into a piece.
    private static let pieceRecordMax = 4096

    /// `header`: the bytes that come first, field 1 of the message. The body takes over the answer and
    /// releases it when the last byte was pulled or the body goes away.
    package convenience init(_ answer: RangeAnswer, header: [UInt8]) throws(MVCCError) {
        self.init(answer, header: header, bodySize: try answer.bodySize())
    }

    /// For a caller that knows `RangeAnswer.bodySize` already.
    init(_ answer: RangeAnswer, header: [UInt8], bodySize: Int) {
        self.answer = answer
        piece = header
        size = header.count + bodySize
    }

    deinit { release() }

    /// Writes the next bytes into `buffer` and says how many; less than its size only at the end.
    /// When the database fails the message cannot be finished: the call has to be broken off.
    package func fill(_ buffer: UnsafeMutableRawBufferPointer) throws(MVCCError) -> Int {
        var written = 0
        while written < buffer.count {
            if pieceOffset == piece.count {
                if let offset = recordOffset, !isReleased {
                    let room = unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[written...])
                    written += try unsafe copyRecord(from: offset, into: room)
                    continue
                }
                if nextPair < answer.length, !isReleased {
                    let pairs = try unsafe answer.writePairs(
                        from: nextPair, into: UnsafeMutableRawBufferPointer(rebasing: buffer[written...]))
                    nextPair += pairs.count
                    written += pairs.bytes
                }
                guard written < buffer.count, try makePiece() else { break }
            }
            let count = min(buffer.count - written, piece.count - pieceOffset)
            // Both ranges lie inside their buffers: count is bounded by what is left of each.
            unsafe piece.withUnsafeBytes { source in
                unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[written..<written + count])
                    .copyMemory(
                        from: UnsafeRawBufferPointer(rebasing: source[pieceOffset..<pieceOffset + count]))
            }
            pieceOffset += count
            written += count
        }
        return written
    }

    /// The next part of a large record.
    private func copyRecord(
        from offset: Int, into buffer: UnsafeMutableRawBufferPointer
    ) throws(MVCCError) -> Int {
        let count = try unsafe answer.copyRecord(at: nextPair, from: offset, into: buffer)
        if offset + count == answer.recordSize(at: nextPair) {
            recordOffset = nil
            nextPair += 1
        } else {
            recordOffset = offset + count
        }
        return count
    }

    /// Releases the view of the database until more is needed. To be called while the client reads nothing.
    package func park() {
        if !isReleased { answer.park() }
    }

    /// Releases the view of the database early, for example when the call is cancelled.
    package func release() {
        guard !isReleased else { return }
        isReleased = true
        answer.release()
    }

    /// False when there is nothing more.
    private func makePiece() throws(MVCCError) -> Bool {
        guard !isTailWritten, !isReleased else { return false }
        piece.removeAll(keepingCapacity: true)
        pieceOffset = 0
        if nextPair < answer.length {
            if let size = answer.recordSize(at: nextPair), size > Self.pieceRecordMax {
                answer.appendHead(at: nextPair, to: &piece)
                recordOffset = 0
            } else {
                try answer.appendPair(at: nextPair, to: &piece)
                nextPair += 1
            }
        } else {
            answer.appendTail(to: &piece)
            isTailWritten = true
            release()
        }
        return true
    }
}
