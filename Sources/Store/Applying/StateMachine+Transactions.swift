import EtcdAPI
import MVCC
import Wire

/// Txns that may write (docs/protocol/requests.md).
extension StateMachine {
    func applyTransaction(
        in bytes: borrowing RawSpan, _ at: Range<Int>, isAwaited: Bool
    ) throws(MVCCError) -> Outcome? {
        let isLong = RequestSchema.transaction.hasManyFields(bytes.extracting(at))
        let decoded = decode { () throws(WireError) in
            try Transaction(decoding: bytes, at: at, omitsRanges: isLong)
        }
        guard var transaction = decoded else { return nil }
        if transaction.compares.contains(where: { !$0.hasOperand }), follows(.missingOperand) {
            transaction.compares = transaction.compares.map(\.equalWithoutOperand)
        }
        if transaction.hasEmptyKey { return .failure(.keyNotProvided) }
        if alarms.isActive(.corrupt) { return .failure(.corruptCluster) }
        if alarms.isActive(.noSpace), transaction.quotaCost > 0 { return .failure(.noSpace) }
        let before = keyspace.beginWrite()
        var path = try TransactionPath(of: transaction) { (range, revision, options) throws(MVCCError) in
            try before.select(range, revision: revision, options: options)
        }
        if let refusal = try refusal(of: path.operations(of: transaction), in: bytes, before) {
            return .failure(refusal)
        }
        before.commit()
        return try write { (write) throws(MVCCError) in
            var response: [UInt8] = []
            response.reserveCapacity(64)
            let earlier = counts.operations
            var draft = AnswerDraft(isAwaited: isAwaited)
            if isLong, isAwaited { draft.omission = OmittedRanges(before: write.beginRevision, path) }
            try execute(transaction, &path, in: bytes, &draft, &write, into: &response)
            if counts.operations > earlier + 1 { counts.txns += 1 }
            if draft.omission?.count ?? 0 > 0 { draft.omission?.request = bytes.copied(at) }
            let revision = write.revision
            return draft.deferred(revision: revision, outline: response, isTransaction: true, in: keyspace)
                ?? .txn(revision: revision, response: response)
        }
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

    /// Executes the chosen branch and appends the TxnResponse from field 2 on, without the pairs that `draft`
    /// leaves out.
    private func execute(
        _ transaction: Transaction, _ path: inout TransactionPath, in bytes: borrowing RawSpan,
        _ draft: inout AnswerDraft, _ write: inout KeyspaceWrite, into response: inout [UInt8]
    ) throws(MVCCError) {
        let holds = path.take()
        response.appendField(TxnResponse.Field.succeeded, holds)
        if draft.omission != nil {
            let omitted = holds ? transaction.omittedOfSuccess : transaction.omittedOfFailure
            counts.ranges += omitted
            draft.omission?.count += omitted
        }
        for operation in transaction.operations(ifHolds: holds) {
            switch operation {
            case .range(let query):
                guard draft.isAwaited else { continue }
                counts.ranges += 1
                if draft.omission != nil {
                    draft.omission?.add(query)
                    continue
                }
                let answer = try draft.list(query, in: write)
                defer { answer?.release() }
                try response.appendOperation(answer, revision: write.revision)
            case .put(let command):
                try put(command, in: bytes, &draft, &write, into: &response)
            case .deleteRange(let command):
                try delete(command, &draft, &write, into: &response)
            case .transaction(let nested):
                // The header is there and empty, unlike those of the operations in it.
                var message: [UInt8] = []
                message.appendRevisionHeader(0)
                try execute(nested, &path, in: bytes, &draft, &write, into: &message)
                response.appendOperation(ResponseOp.Field.responseTxn, message)
                continue
            case .empty:
                continue
            }
            draft.operations += 1
            draft.omission?.changeCounts.append(write.changeCount)
        }
    }

    private func put(
        _ command: PutCommand, in bytes: borrowing RawSpan, _ draft: inout AnswerDraft,
        _ write: inout KeyspaceWrite, into response: inout [UInt8]
    ) throws(MVCCError) {
        let field = PutResponse.Field.prevKv
        let previous =
            try command.wantsPrevious
            ? draft.previous(bytes.copied(command.key), field: field, in: write) : []
        let keepsSome = command.ignoreValue || command.ignoreLease
        let stored = try keepsSome ? record(of: bytes.copied(command.key), in: write) : nil
        put(command, in: bytes, over: stored, to: &write)
        var message: [UInt8] = []
        message.appendRevisionHeader(write.revision)
        for record in previous { message.appendField(field, always: record) }
        response.appendOperation(ResponseOp.Field.responsePut, message)
    }

    private func delete(
        _ command: DeleteRangeCommand, _ draft: inout AnswerDraft, _ write: inout KeyspaceWrite,
        into response: inout [UInt8]
    ) throws(MVCCError) {
        let (deleted, previous) = try delete(command, &draft, in: &write)
        var message: [UInt8] = []
        message.appendRevisionHeader(write.revision)
        message.appendField(DeleteRangeResponse.Field.deleted, deleted)
        for record in previous { message.appendField(DeleteRangeResponse.Field.prevKvs, always: record) }
        response.appendOperation(ResponseOp.Field.responseDeleteRange, message)
    }
}
