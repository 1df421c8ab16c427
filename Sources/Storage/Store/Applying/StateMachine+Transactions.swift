import EtcdAPI
import MVCC
import Wire

/// Txns that may write (docs/protocol/requests.md). No pair is read for the answer here.
extension StateMachine {
    func applyTransaction(
        _ request: EntryRequest, in bytes: borrowing RawSpan, isAwaited: Bool
    ) throws(MVCCError) -> Outcome? {
        let decoded: Transaction?
        do { decoded = try permittedTransaction(request, in: bytes) } catch { return .failure(error) }
        guard var transaction = decoded else { return nil }
        if transaction.compares.contains(where: { !$0.hasOperand }), follows(.missingOperand) {
            transaction.compares = transaction.compares.map(\.equalWithoutOperand)
        }
        if transaction.hasEmptyKey { return .failure(.keyNotProvided) }
        if alarms.isActive(.corrupt) { return .failure(.corruptCluster) }
        if alarms.isActive(.noSpace), transaction.quotaCost > 0 { return .failure(.noSpace) }
        let before = keyspace.beginWrite()
        var path = try TransactionPath(of: transaction) { (range, options) throws(MVCCError) in
            try before.select(range, options: options)
        }
        if let refusal = try refusal(of: path.operations(of: transaction), in: bytes, before) {
            return .failure(refusal)
        }
        let (begin, earlier) = (before.beginRevision, counts.operations)
        before.commit()
        var response: [UInt8] = []
        response.reserveCapacity(64)
        var changeCounts: [Int64]? = isAwaited && path.listsPairs ? [] : nil
        try write { (write) throws(MVCCError) in
            try execute(transaction, &path, in: bytes, &write, &changeCounts, into: &response)
        }
        if isAwaited { counts.ranges += path.rangeCount }
        if counts.operations > earlier + 1 { counts.txns += 1 }
        guard let changeCounts else { return .txn(revision: keyspace.currentRevision, response: response) }
        let steps = TransactionSteps(
            bytes.copied(request.at), before: begin, choices: path.choices, changeCounts: changeCounts)
        let pin = keyspace.pin(from: min(begin, path.oldestRevision))
        return .deferred(DeferredAnswer(outline: response, .transaction(steps), pin))
    }

    /// Finds the first reason for a refusal, before the first change. Up to 3.5 those of all puts come before
    /// those of the ranges; from 3.7 on the lease of a put comes before its key.
    private func refusal(
        of operations: [Transaction.Operation], in bytes: borrowing RawSpan, _ before: borrowing KeyspaceWrite
    ) throws(MVCCError) -> StoreError? {
        var ofRange: StoreError?
        for operation in operations {
            switch operation {
            case .put(let command):
                let lacksLease = command.lease != 0 && !lessor.exists(id: command.lease)
                if command.ignoreValue || command.ignoreLease,
                    try record(of: bytes.copied(command.key), in: before) == nil
                {
                    return lacksLease && membership.servedVersion >= .v3_7 ? .leaseNotFound : .keyNotFound
                }
                if lacksLease { return .leaseNotFound }
            case .range(let query) where ofRange == nil:
                ofRange = query.refusal(current: before.beginRevision, compacted: keyspace.compactedRevision)
                if ofRange != nil, membership.servedVersion >= .v3_6 { return ofRange }
            case .range, .deleteRange, .transaction, .empty: break
            }
        }
        return ofRange
    }

    /// Executes the writes of the chosen branch, and appends the TxnResponse from field 2 on, without Ranges
    /// and previous pairs. `changeCounts` gets the number of changes after each write.
    private func execute(
        _ transaction: Transaction, _ path: inout TransactionPath, in bytes: borrowing RawSpan,
        _ write: inout KeyspaceWrite, _ changeCounts: inout [Int64]?, into response: inout [UInt8]
    ) throws(MVCCError) {
        let holds = path.nextChoice()
        response.appendField(TxnResponse.Field.succeeded, holds)
        for operation in transaction.operations(ifHolds: holds) {
            var message: [UInt8] = []
            switch operation {
            case .put(let command):
                let stored = try command.keepsSome ? record(of: bytes.copied(command.key), in: write) : nil
                put(command, in: bytes, over: stored, to: &write)
                changeCounts?.append(write.changeCount)
                message.appendOperationStart(revision: write.revision)
                response.appendOperation(ResponseOp.Field.responsePut, message)
            case .deleteRange(let command):
                let deleted = try delete(command, in: &write).count
                changeCounts?.append(write.changeCount)
                message.appendOperationStart(revision: write.revision, deleted: Int64(deleted))
                response.appendOperation(ResponseOp.Field.responseDeleteRange, message)
            case .transaction(let nested):
                message.appendOperationStart()
                try execute(nested, &path, in: bytes, &write, &changeCounts, into: &message)
                response.appendOperation(ResponseOp.Field.responseTxn, message)
            case .range, .empty: break
            }
        }
    }
}
