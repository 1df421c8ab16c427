import EtcdAPI
import MVCC
import Wire

/// An answer without its large listings of pairs. A `LongRead` reads those from the pinned revisions.
package final class DeferredAnswer: Sendable, Equatable {
    /// The revision for the response header.
    package let revision: Int64
    /// The response without its header. It is a valid message; each listing belongs at the end of the
    /// response of its operation.
    package let outline: [UInt8]
    let isTransaction: Bool
    /// In the order of their operations.
    let listings: [Listing]
    let pin: ReadPin

    init(revision: Int64, outline: [UInt8], isTransaction: Bool, _ listings: [Listing], _ pin: ReadPin) {
        self.revision = revision
        self.outline = outline
        self.isTransaction = isTransaction
        self.listings = listings
        self.pin = pin
    }

    package static func == (a: DeferredAnswer, b: DeferredAnswer) -> Bool { a === b }

    /// Gives up the listings, so that no compaction waits for them.
    package func release() { pin.release() }

    /// The outcome of the Txn or DeleteRange with all its pairs, read at once.
    package func whole() throws(ReadError) -> Outcome {
        let read = LongRead(self, room: SortRoom())
        defer { read.release() }
        var work = 0
        while !read.isMeasured { try read.measure(&work) }
        let response: [UInt8]
        do { response = try read.body(header: []).readAll() } catch { throw ReadError(error) }
        if isTransaction { return .txn(revision: revision, response: response) }
        var (cursor, previous) = (WireCursor(), [[UInt8]]())
        // The span does not outlive `response`.
        while let field = try? unsafe cursor.next(in: response.span.bytes) {
            if case .bytes(let at) = field.value { previous.append(Array(response[at])) }
        }
        return .deleteRange(revision: revision, deleted: Int64(previous.count), previous: previous)
    }
}

/// A message as bytes, and listings between them that are read later.
struct AnswerPieces {
    enum Piece {
        case bytes([UInt8])
        case pairs(MeasuredListing)
    }

    /// All but the bytes at the end, which are `last`.
    private(set) var pieces: [Piece] = []
    private(set) var last: [UInt8] = []
    private(set) var size = 0

    /// Puts the listings into the outline of an answer, and corrects the lengths around them.
    init(header: [UInt8], _ answer: DeferredAnswer, _ listings: [MeasuredListing]) {
        append(header)
        guard answer.isTransaction else {
            append(answer.outline)
            for listing in listings { append(listing) }
            return
        }
        var (listings, operation) = (listings[...], 0)
        append(transaction: answer.outline.indices, of: answer.outline, &listings, &operation)
    }

    private init() {}

    private mutating func append(_ bytes: some Collection<UInt8>) {
        last += bytes
        size += bytes.count
    }

    private mutating func append(_ measured: MeasuredListing) {
        if let copy = measured.copy { append(copy) } else { append(pairs: measured) }
        append(measured.tail)
    }

    private mutating func append(pairs measured: MeasuredListing) {
        pieces += [.bytes(last), .pairs(measured)]
        last = []
        size += measured.tally.bytes
    }

    /// Appends the TxnResponse at `range` of the outline. `operation` counts the operations so far.
    private mutating func append(
        transaction range: Range<Int>, of outline: [UInt8], _ listings: inout ArraySlice<MeasuredListing>,
        _ operation: inout Int
    ) {
        var rest = range
        while let (field, end) = Self.firstField(at: rest, of: outline) {
            defer { rest = end..<range.upperBound }
            guard field.number == TxnResponse.Field.responses, case .bytes(let at) = field.value,
                let (kind, _) = Self.firstField(at: at, of: outline), case .bytes(let message) = kind.value
            else {
                append(outline[rest.lowerBound..<end])
                continue
            }
            var response = AnswerPieces()
            if kind.number == ResponseOp.Field.responseTxn {
                response.append(transaction: message, of: outline, &listings, &operation)
            } else {
                response.append(outline[message])
                if listings.first?.listing.operation == operation { response.append(listings.removeFirst()) }
                operation += 1
            }
            append(operation: kind.number, response)
        }
    }

    private mutating func append(operation number: Int, _ response: AnswerPieces) {
        var head: [UInt8] = []
        head.appendOperationHead(number, size: response.size)
        append(head)
        for piece in response.pieces {
            switch piece {
            case .bytes(let bytes): append(bytes)
            case .pairs(let measured): append(pairs: measured)
            }
        }
        append(response.last)
    }

    private static func firstField(at range: Range<Int>, of bytes: [UInt8]) -> (WireField, end: Int)? {
        var cursor = WireCursor(range: range)
        // The span does not outlive `bytes`, which this module has written.
        guard let field = try? unsafe cursor.next(in: bytes.span.bytes) else { return nil }
        return (field, cursor.offset)
    }
}
