import EtcdAPI
import MVCC
import Wire

/// Tells the parts of the answer to a valid TxnRequest, which only reads or has been applied. It decodes one
/// comparison or operation at a time, because all together would take twenty times the bytes of the request.
struct TransactionSteps: Sendable {
    enum Part {
        case verdict(Bool)
        /// The field `kind` of a ResponseOp. It ends with the pairs of the listing.
        case response(kind: Int, revision: Int64, deleted: Int64, Listing?)
        case nestedBegins, nestedEnds
    }

    /// A TxnRequest that has begun. Its fields are walked once for the comparisons, and once for the branch.
    private struct Level {
        let whole: Range<Int>
        var rest: Range<Int>
        var holds: Bool?

        init(_ whole: Range<Int>) { (self.whole, rest) = (whole, whole) }
    }

    let request: [UInt8]
    /// The revision before the Txn.
    private let before: Int64
    /// Whether each Txn holds, as in `TransactionPath`. Those that are missing are evaluated and added.
    private var choices: [Bool]
    /// For each Put and DeleteRange, the changes of the Txn up to and with its own.
    private let changeCounts: [Int64]
    private var decidedCount = 0
    private var writeCount = 0
    private var levels: [Level]
    private var check: ConditionCheck?

    init(_ request: [UInt8], before: Int64, choices: [Bool] = [], changeCounts: [Int64] = []) {
        (self.request, self.before, self.choices, self.changeCounts) = (
            request, before, choices, changeCounts
        )
        levels = [Level(request.indices)]
    }

    var isDone: Bool { levels.isEmpty }
    private var changes: Int64 { writeCount == 0 ? 0 : changeCounts[writeCount - 1] }
    private var revision: Int64 { before + changes.signum() }

    /// Starts again, with the choices that are known now.
    mutating func rewind() {
        self = Self(request, before: before, choices: choices, changeCounts: changeCounts)
    }

    /// Does at most one portion of work, which need not yield a part.
    mutating func next(_ step: inout ReadStep) throws(MVCCError) -> Part? {
        if var check {
            let (pin, reader) = (step.pin, step.context.reader)
            step.work += try check.advance(step.limits) { (range, options) throws(MVCCError) in
                try pin.select(range, revision: before, options: options, through: reader)
            }
            self.check = check.verdict == nil ? check : nil
            return check.verdict == false ? decide(false) : nil
        }
        let level = levels[levels.count - 1]
        if level.holds == nil, decidedCount < choices.count { return decide(choices[decidedCount]) }
        // The span does not outlive the array.
        let request = request
        let bytes = unsafe request.span.bytes
        let wanted = level.holds.map { $0 ? TxnRequest.Field.success : TxnRequest.Field.failure }
        var cursor = WireCursor(range: level.rest)
        while let field = try? cursor.next(in: bytes) {
            guard field.number == wanted ?? TxnRequest.Field.compare, case .bytes(let at) = field.value else {
                continue
            }
            levels[levels.count - 1].rest = cursor.offset..<level.rest.upperBound
            if level.holds != nil { return try operation(in: bytes, at: at, step.pin) }
            check = (try? Comparison(decoding: bytes, at: at)).map(ConditionCheck.init)
            return nil
        }
        if level.holds == nil { return decide(true) }
        levels.removeLast()
        return isDone ? nil : .nestedEnds
    }

    private mutating func decide(_ holds: Bool) -> Part {
        if decidedCount == choices.count { choices.append(holds) }
        decidedCount += 1
        levels[levels.count - 1].rest = levels[levels.count - 1].whole
        levels[levels.count - 1].holds = holds
        return .verdict(holds)
    }

    /// Of the alternative fields of a RequestOp the last one counts.
    private mutating func operation(
        in bytes: borrowing RawSpan, at range: Range<Int>, _ pin: ReadPin
    ) throws(MVCCError) -> Part? {
        var (cursor, kind, at) = (WireCursor(range: range), 0, range)
        while let field = try? cursor.next(in: bytes) {
            guard case .bytes(let place) = field.value, field.number <= RequestOp.Field.requestTxn else {
                continue
            }
            (kind, at) = (field.number, place)
        }
        switch kind {
        case RequestOp.Field.requestRange:
            guard let query = try? RangeQuery(decoding: bytes, at: at) else { break }
            if let refusal = query.refusal(current: before, compacted: pin.compactedRevision) {
                throw refusal == .compacted ? .compacted(pin.compactedRevision) : .futureRevision
            }
            let listing = Listing(query, current: before, changes: changes)
            return .response(kind: ResponseOp.Field.responseRange, revision: revision, deleted: 0, listing)
        case RequestOp.Field.requestPut:
            guard let put = try? PutCommand(decoding: bytes, at: at) else { break }
            let listing = put.wantsPrevious ? put.previous(in: bytes, at: before, changes: changes) : nil
            writeCount += 1
            return .response(kind: ResponseOp.Field.responsePut, revision: revision, deleted: 0, listing)
        case RequestOp.Field.requestDeleteRange:
            guard let command = try? DeleteRangeCommand(decoding: bytes, at: at) else { break }
            let listing = command.wantsPrevious ? command.previous(at: before, changes: changes) : nil
            let deleted = changeCounts[writeCount] - changes
            writeCount += 1
            return .response(
                kind: ResponseOp.Field.responseDeleteRange, revision: revision, deleted: deleted, listing)
        case RequestOp.Field.requestTxn:
            levels.append(Level(at))
            return .nestedBegins
        default: return nil
        }
        fatalError("An operation of a Txn that was decoded before cannot be decoded.")
    }
}
