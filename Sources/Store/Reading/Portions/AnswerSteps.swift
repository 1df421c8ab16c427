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

/// Evaluates a valid TxnRequest that only reads. It decodes one comparison or operation at a time, because
/// all of them together would take twenty times the bytes of the request.
struct TransactionSteps: AnswerSteps {
    /// A TxnRequest that has begun. Its fields are walked once for the comparisons, and once for the branch.
    private struct Level {
        let whole: Range<Int>
        var rest: Range<Int>
        var holds: Bool?

        init(_ whole: Range<Int>) { (self.whole, rest) = (whole, whole) }
    }

    private let request: [UInt8]
    private let pin: ReadPin
    private var header: [UInt8] = []
    private var levels: [Level]
    private var check: ConditionCheck?

    init(_ request: [UInt8], _ pin: ReadPin) {
        self.request = request
        self.pin = pin
        header.appendRevisionHeader(pin.currentRevision)
        levels = [Level(request.indices)]
    }

    mutating func next(_ work: inout Int) throws(MVCCError) -> AnswerStep {
        if var check = check.take() {
            work += try check.advance { [pin] (range, _, options) throws(MVCCError) in
                try pin.select(range, revision: pin.currentRevision, options: options)
            }
            if check.verdict == nil { self.check = check }
            return check.verdict == false ? decide(false) : .pending
        }
        guard let level = levels.last else { return .end }
        work += 1
        guard let (field, end) = request.firstField(at: level.rest) else {
            if level.holds == nil { return decide(true) }
            levels.removeLast()
            return levels.isEmpty ? .end : .nestedEnds
        }
        levels[levels.count - 1].rest = end..<level.rest.upperBound
        guard case .bytes(let at) = field.value else { return .pending }
        switch (field.number, level.holds) {
        case (TxnRequest.Field.compare, nil):
            // The span does not outlive `request`.
            let comparison = try? unsafe Comparison(decoding: request.span.bytes, at: at)
            check = comparison.map { ConditionCheck([$0]) }
        case (TxnRequest.Field.success, true), (TxnRequest.Field.failure, false): return try operation(at: at)
        default: break
        }
        return .pending
    }

    private mutating func decide(_ holds: Bool) -> AnswerStep {
        levels[levels.count - 1].rest = levels[levels.count - 1].whole
        levels[levels.count - 1].holds = holds
        var fields: [UInt8] = []
        // The header of a nested Txn is there and empty.
        if levels.count > 1 { fields.appendRevisionHeader(0) }
        fields.appendField(TxnResponse.Field.succeeded, holds)
        return .fields(fields)
    }

    /// Of the alternative fields of a RequestOp the last one counts.
    private mutating func operation(at range: Range<Int>) throws(MVCCError) -> AnswerStep {
        var (rest, chosen) = (range, (number: 0, at: range))
        while let (field, end) = request.firstField(at: rest) {
            rest = end..<range.upperBound
            guard case .bytes(let at) = field.value, field.number <= RequestOp.Field.requestTxn else { continue }
            chosen = (field.number, at)
        }
        if chosen.number == RequestOp.Field.requestTxn {
            levels.append(Level(chosen.at))
            return .nestedBegins
        }
        // The span does not outlive `request`.
        guard let query = try? unsafe RangeQuery(decoding: request.span.bytes, at: chosen.at) else {
            fatalError("A Txn that was checked has an operation that cannot be decoded.")
        }
        switch query.refusal(current: pin.currentRevision, compacted: pin.compactedRevision) {
        case nil: break
        case .futureRevision: throw .futureRevision
        default: throw .compacted(pin.compactedRevision)
        }
        return .response(
            kind: ResponseOp.Field.responseRange, header, Listing(query, current: pin.currentRevision))
    }
}

extension [UInt8] {
    /// The first field at `range` of a valid message, and where it ends.
    fileprivate func firstField(at range: Range<Int>) -> (WireField, end: Int)? {
        var cursor = WireCursor(range: range)
        // The span does not outlive the array.
        guard let field = try? unsafe cursor.next(in: span.bytes) else { return nil }
        return (field, cursor.offset)
    }
}
