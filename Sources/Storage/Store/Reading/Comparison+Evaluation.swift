import MVCC
import Wire

/// Selects in the state on which a Txn is evaluated.
typealias Selecting = (KeyRange, SelectionOptions) throws(MVCCError) -> Selection

/// Finds out, a portion at a time, whether a comparison holds.
///
/// It holds if every key of its range satisfies it; where there is no key, if a pair of zeros does, and for
/// values never.
struct ConditionCheck {
    private let comparison: Comparison
    private var rest: KeyRange
    private var hasKeys = false
    /// Nil until it is known.
    private(set) var verdict: Bool?

    init(_ comparison: Comparison) {
        self.comparison = comparison
        rest = KeyRange(key: comparison.key, rangeEnd: comparison.rangeEnd)
    }

    /// Checks one portion in the state that `select` sees, and returns its units of work.
    mutating func advance(_ limits: ReadLimits, _ select: Selecting) throws(MVCCError) -> Int {
        let selection = try select(rest, limits.bounding(comparison.options))
        defer { selection.release() }
        hasKeys = hasKeys || !selection.matches.isEmpty
        if try !comparison.holds(for: selection) {
            verdict = false
        } else if let rest = selection.rest {
            self.rest = rest
        } else {
            verdict = hasKeys || comparison.holdsWithoutKeys
        }
        return limits.work(of: selection)
    }
}

extension Comparison {
    var recordUse: RecordUse { target == Target.value ? .all : target == Target.lease ? .leases : .none }
    var needsRecords: Bool { recordUse != .none }

    /// Selects the keys that decide it. The usual comparisons of a range need one key at most.
    fileprivate var options: SelectionOptions {
        var options = SelectionOptions()
        (options.wantsRecords, options.use) = (needsRecords, recordUse)
        guard !rangeEnd.isEmpty, !needsRecords else { return options }
        switch (target, result) {
        // Only keys that do not satisfy it are selected. Where there is none it holds, with or without
        // others.
        case (Target.mod, Relation.less) where operandNumber > 0: options.modRevisionMin = operandNumber
        case (Target.create, Relation.less) where operandNumber > 0: options.createRevisionMin = operandNumber
        // The numbers of a key are positive, so all keys give the same result.
        case _ where operandNumber <= 0: break
        default: return options
        }
        (options.limit, options.wantsTotal) = (1, false)
        return options
    }

    var holdsWithoutKeys: Bool { target != Target.value && accepts(Self.order(of: 0, operandNumber)) }

    fileprivate func holds(for selection: Selection) throws(MVCCError) -> Bool {
        for position in 0..<selection.matches.count {
            guard accepts(try withSubject(at: position, in: selection) { order(of: $0, $1) }) else {
                return false
            }
        }
        return true
    }

    enum Target {
        static let version: Int32 = 0
        static let create: Int32 = 1
        static let mod: Int32 = 2
        static let value: Int32 = 3
        static let lease: Int32 = 4
    }

    enum Relation {
        static let equal: Int32 = 0
        static let greater: Int32 = 1
        static let less: Int32 = 2
        static let notEqual: Int32 = 3
    }

    /// Calls `body` with the target of a pair: a number and no bytes, or 0 and the value. A target without a
    /// meaning is 0 like its operand, so that it compares as equal.
    func withSubject(
        at position: Int, in selection: Selection, _ body: (Int64, borrowing RawSpan) -> Int
    ) throws(MVCCError) -> Int {
        let match = selection.matches[position]
        let number: Int64
        switch target {
        case Target.version: number = match.version
        case Target.create: number = match.createRevision
        case Target.mod: number = match.modRevision
        case Target.lease where match.hasLease:
            number = try selection.withRecord(position) { StoredPair($0)?.lease ?? 0 }
        case Target.value:
            return try selection.withRecord(position) { record in
                body(0, record.extracting(StoredPair(record)?.value ?? 0..<0))
            }
        default: number = 0
        }
        return body(number, RawSpan())
    }

    /// Negative if a subject is below the operand, 0 if it is equal, else positive.
    func order(of number: Int64, _ bytes: borrowing RawSpan) -> Int {
        guard target == Target.value else { return Self.order(of: number, operandNumber) }
        let operand = operandBytes
        // Bytes have no padding.
        return unsafe KeyRange.compare(bytes, operand.span.bytes)
    }

    /// The operand when it is of the target's kind, else 0.
    var operandNumber: Int64 {
        switch (target, operand) {
        case (Target.version, .version(let number)), (Target.create, .createRevision(let number)),
            (Target.mod, .modRevision(let number)), (Target.lease, .lease(let number)):
            number
        default: 0
        }
    }

    var operandBytes: [UInt8] { if case .value(let bytes) = operand { bytes } else { [] } }

    private static func order(of number: Int64, _ operand: Int64) -> Int {
        number < operand ? -1 : number > operand ? 1 : 0
    }

    /// A relation without a meaning accepts everything, as in etcd.
    func accepts(_ order: Int) -> Bool {
        switch result {
        case Relation.equal: order == 0
        case Relation.greater: order > 0
        case Relation.less: order < 0
        case Relation.notEqual: order != 0
        default: true
        }
    }
}
