import MVCC

/// The message of a `LongRead`. `prepare` makes the next bytes ready, and `fill` writes those.
///
/// What is ready is some copied bytes, and behind them at most one portion of pairs, which go from the
/// database straight into the buffers. No view of the database is held between two calls.
package final class LongBody {
    /// Bytes of the whole message.
    package let size: Int
    private let pin: ReadPin
    private let room: SortRoom
    /// What is not prepared yet, in reverse order.
    private var pieces: [AnswerAssembly.Piece]
    /// Makes further pieces when those are used up.
    private var assembly: AnswerAssembly?
    /// The listing at the end of `pieces`, and what it has given so far.
    private var source: (any PairSource)?
    private var tally = PairTally()
    private var copied: ArraySlice<UInt8> = []
    private var portion: RangeBody?
    package private(set) var readyBytes = 0

    /// Pairs of up to so many bytes are copied, so that many small listings do not need a pass each.
    private static let copiedPortionMax = 16 * 1024

    init(header: [UInt8], _ measured: consuming AnswerAssembly, _ pin: ReadPin, _ room: SortRoom) {
        size = header.count + measured.size
        assembly = measured.hasPieces ? nil : measured.again
        pieces = measured.takePieces()
        if case .bytes(let first)? = pieces.last { pieces[pieces.count - 1] = .bytes(header + first) }
        self.pin = pin
        self.room = room
    }

    /// The whole message, if all its pairs are copied and nothing is prepared yet.
    package var bytes: [UInt8]? {
        if pieces.count == 1, assembly == nil, case .bytes(let bytes) = pieces[0] { bytes } else { nil }
    }

    /// False when all is prepared, or when the client has to take some of it first.
    package var canPrepare: Bool {
        (!pieces.isEmpty || assembly != nil) && portion == nil && readyBytes < ReadWork.copiedBytesMax
    }

    /// Does one portion, and adds its units to `work`. Throws `compacted` if the client was so slow that a
    /// compaction has removed some of the pairs.
    package func prepare(_ work: inout Int) throws(MVCCError) {
        if pieces.isEmpty {
            try assembly?.advance(&work)
            pieces = assembly?.takePieces() ?? []
            if assembly?.isDone == true { assembly = nil }
        }
        switch pieces[pieces.count - 1] {
        case .bytes(let bytes):
            copy(bytes)
            work += 1 + bytes.count / ReadWork.unitBytes
        case .pairs(let measured):
            let source = source ?? measured.source(pin, room)
            self.source = source
            let pairs = try source.next(&work)
            let before = tally.bytes
            if let pairs { try tally.add(pairs) }
            // The end of a listing is not written unless all of it was what had been measured.
            let isAtEnd = source.isDone || tally.bytes >= measured.tally.bytes
            if isAtEnd, tally != measured.tally { throw .compacted(pin.currentRevision) }
            if let pairs { try makeReady(pairs, size: tally.bytes - before) }
            guard isAtEnd else { return }
            (self.source, tally) = (nil, PairTally())
        }
        pieces.removeLast()
    }

    private func makeReady(_ pairs: RangeAnswer, size: Int) throws(MVCCError) {
        guard size > Self.copiedPortionMax else {
            var bytes: [UInt8] = []
            try pairs.append(to: &bytes)
            pairs.release()
            return copy(bytes)
        }
        pairs.park()
        portion = RangeBody(pairs, header: [], bodySize: size)
        readyBytes += size
    }

    private func copy(_ bytes: [UInt8]) {
        if copied.isEmpty { copied = bytes[...] } else { copied += bytes }
        readyBytes += bytes.count
    }

    /// Writes ready bytes to the start of `buffer`, and says how many.
    package func fill(_ buffer: UnsafeMutableRawBufferPointer) throws(MVCCError) -> Int {
        var count = min(buffer.count, copied.count)
        if count > 0 {
            // The buffer has room for `count` bytes.
            unsafe copied.prefix(count).withUnsafeBytes { unsafe buffer.copyMemory(from: $0) }
            copied = count == copied.count ? [] : copied.dropFirst(count)
        } else if let portion {
            defer { portion.park() }
            count = try unsafe portion.fill(buffer)
        }
        readyBytes -= count
        if readyBytes == 0 { portion = nil }
        return count
    }

    /// Does one portion for a caller that collects the whole message. It is complete with `size` bytes.
    package func appendPortion(to message: inout [UInt8], _ work: inout Int) throws(MVCCError) {
        if canPrepare { return try prepare(&work) }
        let start = message.count
        message += repeatElement(0, count: readyBytes)
        let count = try unsafe message.withUnsafeMutableBufferPointer { (all) throws(MVCCError) in
            try unsafe fill(
                UnsafeMutableRawBufferPointer(rebasing: UnsafeMutableRawBufferPointer(all)[start...]))
        }
        message.removeSubrange((start + count)...)
    }

    /// Prepares and returns all of the message.
    func readAll() throws(MVCCError) -> [UInt8] {
        var (message, work) = ([UInt8](), 0)
        while message.count < size { try appendPortion(to: &message, &work) }
        return message
    }
}
