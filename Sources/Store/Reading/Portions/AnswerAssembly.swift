import EtcdAPI
import MVCC

/// Measures the listings of an answer, a portion at a time, and puts them between its bytes.
///
/// The pieces of a plain answer are kept, and then sent. That is not possible for a nested Txn, whose length
/// comes before its pieces, nor for very many pieces, which would take much memory. Such an answer is only
/// measured, and assembled a second time while it is sent (`again`).
struct AnswerAssembly {
    enum Piece {
        case bytes([UInt8])
        case pairs(MeasuredListing)
    }

    private static let keptPiecesMax = 512
    private static let keptBytesMax = 4 * ReadWork.copiedBytesMax

    private let firstStep: any AnswerSteps
    private let pin: ReadPin
    private let room: SortRoom
    private var steps: any AnswerSteps
    /// The response whose listing is being measured.
    private var current: (kind: Int?, message: [UInt8], measure: ListingMeasure)?
    /// The size of each nested TxnResponse, in the order in which they begin.
    private var nestedSizes: [Int] = []
    private var nestedCount = 0
    /// Those whose size is not known yet, and the size of the answer where they have begun.
    private var open: [(number: Int, start: Int)] = []
    private var isSecond = false
    private var pieces: [Piece] = []
    /// The bytes behind `pieces`.
    private var last: [UInt8] = []
    /// The bytes of pairs in the pieces that are kept.
    private var copiedBytes = 0
    /// False if the pieces were dropped.
    private(set) var hasPieces = true
    private(set) var isDone = false
    private(set) var size = 0
    private(set) var listingCount = 0
    private(set) var pairCount = 0

    init(_ steps: any AnswerSteps, _ pin: ReadPin, _ room: SortRoom) {
        (firstStep, self.steps, self.pin, self.room) = (steps, steps, pin, room)
    }

    /// The same answer from its start, once this one `isDone`. Its pieces must be taken as they come.
    var again: AnswerAssembly {
        var again = AnswerAssembly(firstStep, pin, room)
        (again.nestedSizes, again.isSecond) = (nestedSizes, true)
        return again
    }

    /// Returns the pieces so far, the last one first. The first one is bytes.
    mutating func takePieces() -> [Piece] {
        defer { (pieces, last) = ([], []) }
        return [.bytes(last)] + pieces.reversed()
    }

    /// Does one portion, and adds its units to `work`.
    mutating func advance(_ work: inout Int) throws(MVCCError) {
        if current == nil { take(try steps.next(&work)) }
        if case (let kind, let message, var measure)? = current.take() {
            try measure.advance(&work, pin, room)
            if measure.isDone {
                append(kind, message, measure.result)
            } else {
                current = (kind, message, measure)
            }
        }
        guard pin.isIntact else { throw .compacted(pin.currentRevision) }
        if !isSecond, pieces.count > Self.keptPiecesMax || last.count > Self.keptBytesMax { dropPieces() }
    }

    private mutating func take(_ step: AnswerStep) {
        switch step {
        case .pending: break
        case .end: isDone = true
        case .fields(let bytes): append(bytes)
        case .response(let kind, let message, nil): append(kind, message, nil)
        case .response(let kind, let message, let listing?):
            let copiedBytesMax = hasPieces ? ReadWork.copiedBytesMax - copiedBytes : 0
            current = (kind, message, ListingMeasure(listing, pin, copiedBytesMax: copiedBytesMax))
        case .nestedBegins where isSecond:
            appendHead(ResponseOp.Field.responseTxn, size: nestedSizes[nestedCount])
            nestedCount += 1
        case .nestedBegins:
            dropPieces()
            open.append((nestedSizes.count, size))
            nestedSizes.append(0)
        case .nestedEnds:
            guard let (number, start) = open.popLast() else { break }
            nestedSizes[number] = size - start
            appendHead(ResponseOp.Field.responseTxn, size: size - start)
        }
    }

    private mutating func dropPieces() { (hasPieces, pieces, last) = (false, [], []) }

    private mutating func append(_ bytes: [UInt8]) {
        if hasPieces { last += bytes }
        size += bytes.count
    }

    private mutating func appendHead(_ kind: Int, size: Int) {
        var head: [UInt8] = []
        head.appendOperationHead(kind, size: size)
        append(head)
    }

    private mutating func append(_ kind: Int?, _ message: [UInt8], _ measured: MeasuredListing?) {
        let listed = measured.map { $0.tally.bytes + $0.tail.count } ?? 0
        if let kind { appendHead(kind, size: message.count + listed) }
        append(message)
        guard let measured else { return }
        listingCount += 1
        pairCount += measured.tally.pairs
        if let copy = measured.copy {
            append(copy)
            if !isSecond { copiedBytes += copy.count }
        } else {
            if hasPieces { pieces += [.bytes(last), .pairs(measured)] }
            last = []
            size += measured.tally.bytes
        }
        append(measured.tail)
    }
}
