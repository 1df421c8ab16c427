import EtcdAPI
import MVCC
import Wire

/// Tells the parts of an answer without its header, in their order. A copy starts again where it was made.
protocol AnswerSteps {
    /// Does at most one portion of work, and adds its units to `work`.
    mutating func next(_ work: inout Int) throws(MVCCError) -> AnswerStep
}

enum AnswerStep {
    /// The next part is not known yet.
    case pending
    /// A message that ends with the pairs of the listing. In a Txn it is the field `kind` of a ResponseOp.
    case response(kind: Int?, [UInt8], Listing?)
    /// Fields of a TxnResponse other than its responses.
    case fields([UInt8])
    case nestedBegins, nestedEnds
    case end
}

/// Walks the outline of a `DeferredAnswer`.
struct OutlineSteps: AnswerSteps {
    private let answer: DeferredAnswer
    /// What is left of each TxnResponse that has begun, the innermost last.
    private var levels: [Range<Int>]
    private var operation = 0
    private var listings: ArraySlice<Listing>

    init(_ answer: DeferredAnswer) {
        self.answer = answer
        levels = [answer.outline.indices]
        listings = answer.listings[...]
    }

    mutating func next(_ work: inout Int) -> AnswerStep {
        guard let rest = levels.popLast() else { return .end }
        let outline = answer.outline
        guard answer.isTransaction else { return .response(kind: nil, outline, listings.popFirst()) }
        guard let (field, end) = outline.firstField(at: rest) else {
            return levels.isEmpty ? .end : .nestedEnds
        }
        work += 1
        levels.append(end..<rest.upperBound)
        guard field.number == TxnResponse.Field.responses, case .bytes(let at) = field.value,
            let (kind, _) = outline.firstField(at: at), case .bytes(let message) = kind.value
        else { return .fields(Array(outline[rest.lowerBound..<end])) }
        if kind.number == ResponseOp.Field.responseTxn {
            levels.append(message)
            return .nestedBegins
        }
        defer { operation += 1 }
        let listing = listings.first?.operation == operation ? listings.popFirst() : nil
        return .response(kind: kind.number, Array(outline[message]), listing)
    }
}

extension [UInt8] {
    /// The first field at `range` of a valid message, and where it ends.
    func firstField(at range: Range<Int>) -> (WireField, end: Int)? {
        var cursor = WireCursor(range: range)
        // The span does not outlive the array.
        guard let field = try? unsafe cursor.next(in: span.bytes) else { return nil }
        return (field, cursor.offset)
    }
}
