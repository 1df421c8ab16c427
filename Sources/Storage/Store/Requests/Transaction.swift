import EtcdAPI
import MVCC
import Wire

/// A TxnRequest. It contains copies of the keys. Puts are positions in the bytes from which the transaction
/// was decoded, so these bytes are also needed to validate and evaluate it.
package struct Transaction: Sendable, Equatable {
    package enum Operation: Sendable, Equatable {
        case range(RangeQuery)
        case put(PutCommand)
        case deleteRange(DeleteRangeCommand)
        indirect case transaction(Transaction)
        /// A RequestOp without content, which `validate` refuses.
        case empty
    }

    package var compares: [Comparison] = []
    package var success: [Operation] = []
    package var failure: [Operation] = []
    /// The Ranges of each branch that were not decoded.
    private(set) var omittedOfSuccess = 0
    private(set) var omittedOfFailure = 0

    init(only operation: Operation) { success = [operation] }

    /// Decodes the message in `bytes`.
    package init(decoding bytes: borrowing RawSpan) throws(WireError) {
        try self.init(decoding: bytes, at: 0..<bytes.byteCount, depth: 0, nil)
    }

    /// Decodes the message at `range` of `bytes`. The positions are those in `bytes`.
    ///
    /// `omitsRanges` only counts the Ranges that cannot be the first reason for a refusal. The result then
    /// changes the store alike, and is much quicker to apply. It is also judged alike by `permissions`.
    package init(
        decoding bytes: borrowing RawSpan, at range: Range<Int>, omitsRanges: Bool = false,
        for permissions: UserPermissions? = nil
    ) throws(WireError) {
        try self.init(decoding: bytes, at: range, depth: 0, omitsRanges ? RangeOmission(permissions) : nil)
    }

    private init(
        decoding bytes: borrowing RawSpan, at range: Range<Int>, depth: Int, _ omission: RangeOmission?
    ) throws(WireError) {
        guard depth < RequestSchema.nestingMax else { throw .malformed(offset: range.lowerBound) }
        var cursor = WireCursor(range: range)
        var (ofSuccess, ofFailure) = (omission, omission)
        while let field = try cursor.nextInlined(in: bytes) {
            guard case .bytes(let at) = field.value else { continue }
            switch field.number {
            case 1: compares.append(try Comparison(decoding: bytes, at: at))
            case 2 where ofSuccess?.omits(bytes, at) == true: omittedOfSuccess += 1
            case 3 where ofFailure?.omits(bytes, at) == true: omittedOfFailure += 1
            case 2: success.append(try Transaction.operation(in: bytes, at: at, depth: depth, omission))
            case 3: failure.append(try Transaction.operation(in: bytes, at: at, depth: depth, omission))
            default: break
            }
        }
    }

    /// Decodes a RequestOp. If it has several of the alternative fields, the last one counts.
    private static func operation(
        in bytes: borrowing RawSpan, at range: Range<Int>, depth: Int, _ omission: RangeOmission?
    ) throws(WireError) -> Operation {
        var operation = Operation.empty
        var cursor = WireCursor(range: range)
        while let field = try cursor.nextInlined(in: bytes) {
            guard case .bytes(let at) = field.value else { continue }
            switch field.number {
            case 1: operation = .range(try RangeQuery(decoding: bytes, at: at))
            case 2: operation = .put(try PutCommand(decoding: bytes, at: at))
            case 3: operation = .deleteRange(try DeleteRangeCommand(decoding: bytes, at: at))
            case 4:
                operation = .transaction(
                    try Transaction(decoding: bytes, at: at, depth: depth + 1, omission))
            default: break
            }
        }
        return operation
    }

    /// True if all operations of both branches are Ranges. Such a Txn does not go through the log. As in
    /// etcd, one that contains another Txn does even if it `changesNothing`, unless it has very many fields.
    package var isReadOnly: Bool {
        func reads(_ operation: Operation) -> Bool { if case .range = operation { true } else { false } }
        return success.allSatisfy(reads) && failure.allSatisfy(reads)
    }

    /// True if every Range of a Txn that only reads is serializable, or if it has none. It then needs no read
    /// point.
    package var isSerializable: Bool {
        func isSerializable(_ operation: Operation) -> Bool {
            if case .range(let query) = operation { query.serializable } else { false }
        }
        return success.allSatisfy(isSerializable) && failure.allSatisfy(isSerializable)
    }

    /// Whether nothing in it needs a permission. etcd then asks for no user.
    package var namesNoKey: Bool {
        compares.isEmpty && omittedOfSuccess + omittedOfFailure == 0
            && (success + failure).allSatisfy { operation in
                switch operation {
                case .transaction(let nested): nested.namesNoKey
                case .empty: true
                case .range, .put, .deleteRange: false
                }
            }
    }

    /// True if any key in it is empty. The member that proposes a Txn refuses those. Entries of the log are
    /// checked again, because the store cannot hold an empty key.
    var hasEmptyKey: Bool {
        func hasEmptyKey(_ operation: Operation) -> Bool {
            switch operation {
            case .range(let query): query.key.isEmpty
            case .put(let put): put.key.isEmpty
            case .deleteRange(let command): command.key.isEmpty
            case .transaction(let nested): nested.hasEmptyKey
            case .empty: false
            }
        }
        return compares.contains { $0.key.isEmpty } || success.contains(where: hasEmptyKey)
            || failure.contains(where: hasEmptyKey)
    }

    /// True if it compares and changes only a few single keys. Their values may be large.
    package var hasFewKeys: Bool {
        func hasFewKeys(_ operation: Operation) -> Bool {
            switch operation {
            case .range(let query): query.rangeEnd.isEmpty
            case .put, .empty: true
            case .deleteRange(let command): command.rangeEnd.isEmpty
            case .transaction: false
            }
        }
        return compares.count + success.count + failure.count <= Self.fewKeysMax
            && compares.allSatisfy(\.rangeEnd.isEmpty) && success.allSatisfy(hasFewKeys)
            && failure.allSatisfy(hasFewKeys)
    }

    /// The most comparisons and operations that applying it may take, those of nested transactions included.
    package var steps: Int {
        func steps(_ operations: [Operation]) -> Int {
            operations.reduce(0) { total, operation in
                if case .transaction(let nested) = operation { total + 1 + nested.steps } else { total + 1 }
            }
        }
        return compares.count + max(steps(success), steps(failure))
    }

    /// The number of comparisons and operations up to which `hasFewKeys` is true. An update of the Kubernetes
    /// apiserver has three.
    private static let fewKeysMax = 8

    /// The size that the check of the quota assumes: that of the larger branch, including nested
    /// transactions. A Txn with size 0 is always allowed.
    package var quotaCost: Int {
        func cost(_ operations: [Operation]) -> Int {
            operations.reduce(0) { total, operation in
                switch operation {
                case .put(let put): total + put.quotaCost
                case .transaction(let nested): total + nested.quotaCost
                case .range, .deleteRange, .empty: total
                }
            }
        }
        return max(cost(success), cost(failure))
    }
}

/// Finds the Ranges of one branch that no refusal can begin with. Those have a key, and a revision that is 0
/// or lies between those of earlier ones. The first that its user may not read is kept too, and the
/// first reversed one (`hasReversedRange`).
private struct RangeOmission {
    private var lowest = Int64.max
    private var highest = Int64.min
    /// Nil if no more permissions have to be checked.
    private var readable: KeyIntervals?
    private var hasReversed = false

    init(_ permissions: UserPermissions?) {
        readable = permissions?.isRoot == false ? permissions?.readable : nil
    }

    /// Takes the RequestOp at `range`. One that is malformed or unusual is not omitted.
    mutating func omits(_ bytes: borrowing RawSpan, _ range: Range<Int>) -> Bool {
        var cursor = WireCursor(range: range)
        guard let only = try? cursor.nextInlined(in: bytes), only.number == 1,
            case .bytes(let at) = only.value,
            at.upperBound == range.upperBound
        else { return false }
        var (key, end, revision) = (0..<0, 0..<0, Int64(0))
        cursor = WireCursor(range: at)
        do {
            while let field = try cursor.nextInlined(in: bytes) {
                switch (field.number, field.value) {
                case (1, .bytes(let at)): key = at
                case (2, .bytes(let at)): end = at
                case (4, .varint(let number)): revision = Int64(bitPattern: number)
                default: break
                }
            }
        } catch { return false }
        guard !key.isEmpty, isPermitted(bytes.extracting(key), bytes.extracting(end)) else { return false }
        if revision == 0 || (lowest <= revision && revision <= highest) { return true }
        (lowest, highest) = (min(lowest, revision), max(highest, revision))
        return false
    }

    private mutating func isPermitted(_ key: borrowing RawSpan, _ end: borrowing RawSpan) -> Bool {
        guard let intervals = readable else { return true }
        guard intervals.contain(key: key, rangeEnd: end) else {
            readable = nil
            return false
        }
        if hasReversed || end.isEmpty || KeyInterval.isOpenEnd(end) { return true }
        hasReversed = KeyRange.compare(key, end) >= 0
        return !hasReversed
    }
}

/// One condition of a Txn. It applies to every key of a range.
package struct Comparison: Sendable, Hashable {
    /// The value in the field `target_union` of the request.
    package enum Operand: Sendable, Hashable {
        case none
        case version(Int64), createRevision(Int64), modRevision(Int64), lease(Int64)
        case value([UInt8])
    }

    /// The numbers in the request. A `result` without a meaning makes the condition true, a `target` without
    /// a meaning compares as equal.
    package var result: Int32 = 0
    package var target: Int32 = 0
    package var key: [UInt8] = []
    package var rangeEnd: [UInt8] = []
    package var operand = Operand.none

    init(decoding bytes: borrowing RawSpan, at range: Range<Int>) throws(WireError) {
        var cursor = WireCursor(range: range)
        while let field = try cursor.nextInlined(in: bytes) {
            switch (field.number, field.value) {
            case (1, .varint(let number)): result = Int32(truncatingIfNeeded: number)
            case (2, .varint(let number)): target = Int32(truncatingIfNeeded: number)
            case (3, .bytes(let at)): key = bytes.copied(at)
            case (4, .varint(let number)): operand = .version(Int64(bitPattern: number))
            case (5, .varint(let number)): operand = .createRevision(Int64(bitPattern: number))
            case (6, .varint(let number)): operand = .modRevision(Int64(bitPattern: number))
            case (7, .bytes(let at)): operand = .value(bytes.copied(at))
            case (8, .varint(let number)): operand = .lease(Int64(bitPattern: number))
            case (64, .bytes(let at)): rangeEnd = bytes.copied(at)
            default: break
            }
        }
    }
}
