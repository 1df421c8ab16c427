import EtcdAPI
import MVCC
import Wire

/// Evaluates a valid TxnRequest that only reads, or the Ranges of one that was applied. It decodes one
/// comparison or operation at a time, because all together would take twenty times the bytes of the request.
struct TransactionSteps: AnswerSteps {
    /// A TxnRequest that has begun. Its fields are walked once for the comparisons, and once for the branch.
    private struct Level {
        let whole: Range<Int>
        var rest: Range<Int>
        var holds: Bool?

        init(_ whole: Range<Int>) { (self.whole, rest) = (whole, whole) }
    }

    /// How far the results of an applied Txn are used.
    private struct Applied {
        let omitted: OmittedRanges
        var outline: OutlineSteps
        var decided = 0
        var writes = 0
        /// True while the response of the last write is looked for in the outline.
        var isWriteDue = false

        var changes: Int64 { writes == 0 ? 0 : omitted.changeCounts[writes - 1] }
    }

    private let request: [UInt8]
    private let pin: ReadPin
    private var applied: Applied?
    private var levels: [Level]
    private var check: ConditionCheck?

    init(_ request: [UInt8], _ pin: ReadPin) {
        self.request = request
        self.pin = pin
        levels = [Level(request.indices)]
    }

    init(_ omitted: OmittedRanges, _ outline: OutlineSteps, _ pin: ReadPin) {
        self.init(omitted.request, pin)
        applied = Applied(omitted: omitted, outline: outline)
    }

    mutating func next(_ work: inout Int) throws(MVCCError) -> AnswerStep {
        if var check = check.take() {
            work += try check.advance { [pin] (range, _, options) throws(MVCCError) in
                try pin.select(range, revision: pin.currentRevision, options: options)
            }
            if check.verdict == nil { self.check = check }
            return check.verdict == false ? decide(false) : .pending
        }
        if applied?.isWriteDue == true {
            guard let step = applied?.outline.next(&work), case .response = step else { return .pending }
            applied?.isWriteDue = false
            return step
        }
        guard let level = levels.last else { return .end }
        work += 1
        if level.holds == nil, let holds = applied.map({ $0.omitted.choices[$0.decided] }) {
            applied?.decided += 1
            return decide(holds)
        }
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
            guard case .bytes(let at) = field.value, field.number <= RequestOp.Field.requestTxn else {
                continue
            }
            chosen = (field.number, at)
        }
        switch chosen.number {
        case RequestOp.Field.requestRange:
            // The span does not outlive `request`.
            let query = try? unsafe RangeQuery(decoding: request.span.bytes, at: chosen.at)
            if let query { return try response(to: query) }
        case RequestOp.Field.requestPut, RequestOp.Field.requestDeleteRange:
            applied?.writes += 1
            applied?.isWriteDue = true
        case RequestOp.Field.requestTxn:
            levels.append(Level(chosen.at))
            return .nestedBegins
        default: break
        }
        return .pending
    }

    private func response(to query: RangeQuery) throws(MVCCError) -> AnswerStep {
        let (current, changes) = (applied?.omitted.before ?? pin.currentRevision, applied?.changes ?? 0)
        switch query.refusal(current: current, compacted: pin.compactedRevision) {
        case nil: break
        case .futureRevision: throw .futureRevision
        default: throw .compacted(pin.compactedRevision)
        }
        var header: [UInt8] = []
        header.appendRevisionHeader(changes > 0 ? current + 1 : current)
        let listing = Listing(query, current: current, changes: changes)
        return .response(kind: ResponseOp.Field.responseRange, header, listing)
    }
}
