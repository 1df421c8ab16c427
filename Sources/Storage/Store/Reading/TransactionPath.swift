import MVCC

/// Decides which branches a Txn and its nested transactions take, before anything is executed: nested
/// conditions see the state before the whole Txn.
struct TransactionPath {
    /// In the order the transactions are met when the chosen operations are walked.
    private(set) var choices: [Bool] = []
    /// The Ranges in the chosen branches, and the lowest revision that one of them names.
    private(set) var rangeCount = 0
    private(set) var oldestRevision = Int64.max
    private var wantsPrevious = false
    private var position = 0

    init(of transaction: Transaction, _ select: Selecting) throws(MVCCError) {
        var conditions = WriteConditions(of: transaction)
        try decide(transaction, &conditions, select)
    }

    private mutating func decide(
        _ transaction: Transaction, _ conditions: inout WriteConditions, _ select: Selecting
    ) throws(MVCCError) {
        let holds = try conditions.hold(transaction.compares, select)
        choices.append(holds)
        rangeCount += holds ? transaction.omittedOfSuccess : transaction.omittedOfFailure
        for operation in transaction.operations(ifHolds: holds) {
            switch operation {
            case .range(let query):
                rangeCount += 1
                // A negative revision counts too, because omitted Ranges may have any above it.
                if query.revision != 0 { oldestRevision = min(oldestRevision, query.revision) }
            case .put(let put): wantsPrevious = wantsPrevious || put.wantsPrevious
            case .deleteRange(let command): wantsPrevious = wantsPrevious || command.wantsPrevious
            case .transaction(let nested): try decide(nested, &conditions, select)
            case .empty: break
            }
        }
    }

    /// Whether the answer may have pairs.
    var listsPairs: Bool { rangeCount > 0 || wantsPrevious }

    /// The branch of the next transaction met.
    mutating func nextChoice() -> Bool {
        defer { position += 1 }
        return choices[position]
    }

    /// Every operation that will be done, those of nested transactions included, in order.
    func operations(of transaction: Transaction) -> [Transaction.Operation] {
        var path = self
        path.position = 0
        let chosen = transaction.operations(ifHolds: path.nextChoice())
        let hasNested = chosen.contains { if case .transaction = $0 { true } else { false } }
        if !hasNested { return chosen }
        var collected: [Transaction.Operation] = []
        path.collect(chosen, into: &collected)
        return collected
    }

    /// All levels share one array. If each level copied it, a deep Txn with many operations would take
    /// seconds.
    private mutating func collect(
        _ operations: [Transaction.Operation], into collected: inout [Transaction.Operation]
    ) {
        for operation in operations {
            if case .transaction(let nested) = operation {
                collect(nested.operations(ifHolds: nextChoice()), into: &collected)
            } else {
                collected.append(operation)
            }
        }
    }
}

extension Transaction {
    func operations(ifHolds holds: Bool) -> [Operation] { holds ? success : failure }
}

extension RangeQuery {
    /// Whether the revision asked for can be read, as Txns check it before they do anything: 0 is always
    /// fine, a negative one is only on a store that was never compacted (its compacted revision is -1).
    func refusal(current: Int64, compacted: Int64) -> StoreError? {
        if revision == 0 { return nil }
        if revision > current { return .futureRevision }
        return revision < compacted ? .compacted : nil
    }
}
