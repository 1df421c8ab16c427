import EtcdAPI
import EtcdClient
import FoundationEssentials
import Wire

/// What came of writing a plan.
package struct UndoOutcome: Sendable {
    /// Why a key of the plan was not written.
    package enum Skip: String, Sendable {
        case conflict, leaseGone, tooLarge

        package var text: String {
            switch self {
            case .conflict: "it was changed after the plan was made"
            case .leaseGone: "its lease has ended after the plan was made"
            case .tooLarge: "with its guard it exceeds the member's --max-request-bytes"
            }
        }
    }

    /// The keys that were created, changed or deleted.
    package var written = 0
    package var deleted = 0
    package var skipped = 0
    package var transactions = 0
    /// A revision at which the written keys were as the plan has seen them.
    package var revisionBefore: Int64?
    /// The revisions of its own writes. Taking these back to `revisionBefore` undoes the undo.
    package var revisions = RevisionSet()
    /// Whether a key with a lease was written or deleted.
    package var hasLeases = false
    /// Why the rest of the plan was not written.
    package var error: String?
    /// Whether a Txn got no answer, and may have been written besides those that are counted.
    package var isUncertain = false

    package func writeFields(_ json: inout JSONWriter) {
        json.number("written", written)
        json.number("deleted", deleted)
        json.number("skipped", skipped)
        json.number("transactions", transactions)
        json.number("revisionBefore", omitEmpty: revisionBefore ?? 0)
        json.text("revisions", omitEmpty: revisions.description)
        json.text("error", omitEmpty: error ?? "")
        json.flag("uncertain", omitEmpty: isUncertain)
    }
}

/// Writes steps in as few transactions as the cluster allows. No call tells its limits, so the first Txn is
/// as large as it may be anywhere, and each refusal makes the following ones smaller.
struct PlanWriter {
    /// No Txn has more steps or bytes than this.
    static let bounds = (count: 16_384, size: 10 << 20)

    var outcome = UndoOutcome()
    var endsAtSkip = false
    private let client: Client
    private let seenRevision: Int64
    private let nextStep: () throws -> Step?
    private var pending: [Step] = []
    private var countMax = bounds.count
    private var sizeMax = bounds.size

    init(_ client: Client, seenRevision: Int64, _ nextStep: @escaping () throws -> Step?) {
        self.client = client
        self.seenRevision = seenRevision
        self.nextStep = nextStep
    }

    /// Tries one Txn. Returns false if no step was left, or none may follow.
    mutating func writeNext(_ skipped: ([UInt8], UndoOutcome.Skip) -> Void) async throws -> Bool {
        let batch = try nextBatch()
        if batch.isEmpty { return false }
        let skips: [UndoOutcome.Skip?]
        do throws(EtcdError) {
            if try await commit(batch) { return true }
            skips = try await conflicts(in: batch)
        } catch {
            skips = try await adapt(to: error, batch)
        }
        var rest: [Step] = []
        for (step, skip) in zip(batch, skips) {
            if let skip { skipped(step.key, skip) } else { rest.append(step) }
        }
        outcome.skipped += batch.count - rest.count
        pending.replaceSubrange(..<batch.count, with: rest)
        return !endsAtSkip || outcome.skipped == 0
    }

    private mutating func nextBatch() throws -> [Step] {
        var (count, size) = (0, 0)
        while count < countMax {
            while count == pending.count {
                guard var step = try nextStep() else { return pending }
                step.present.value = .init()
                if step.action.writes { pending.append(step) }
            }
            size += pending[count].size
            if count > 0, size > sizeMax { break }
            count += 1
        }
        return Array(pending[..<count])
    }

    /// Returns false if a guard did not hold, and so nothing was written.
    private mutating func commit(_ batch: [Step]) async throws(EtcdError) -> Bool {
        var request = TxnRequest()
        (request.compare, request.success) = (batch.map(\.condition), batch.map(\.write))
        let response: TxnResponse
        do throws(EtcdError) { response = try await client.ask(.txn, request) } catch {
            outcome.isUncertain = [.deadlineExceeded, .unavailable, .cancelled, .unknown].contains(error.code)
            throw error
        }
        guard response.succeeded else { return false }
        // The later revision is compacted later, but it holds for the first Txn only: somebody may create and
        // delete a key before a later Txn, whose guard does not notice that.
        let revision = response.header.revision
        outcome.revisionBefore = outcome.transactions == 0 ? revision - 1 : seenRevision
        outcome.revisions.append(revision...revision)
        outcome.deleted += batch.count { $0.action == .delete }
        if batch.contains(where: { $0.lease != 0 || $0.present.lease != 0 }) { outcome.hasLeases = true }
        outcome.written += batch.count
        outcome.transactions += 1
        pending.removeFirst(batch.count)
        return true
    }

    private func conflicts(in batch: [Step]) async throws(EtcdError) -> [UndoOutcome.Skip?] {
        var request = TxnRequest()
        request.success = batch.map(\.read)
        let response: TxnResponse = try await client.ask(.txn, request)
        return zip(batch, response.responses).map { step, answer in
            answer.responseRange.kvs.first?.modRevision ?? 0 == step.pair.modRevision ? nil : .conflict
        }
    }

    /// Lowers a limit or finds the steps to leave out, so that the next try gets further. Throws the refusal
    /// if neither helps.
    private mutating func adapt(to refusal: EtcdError, _ batch: [Step]) async throws -> [UndoOutcome.Skip?] {
        var skips = [UndoOutcome.Skip?](repeating: nil, count: batch.count)
        if refusal.isOfTooManyOperations, batch.count > 1 {
            // Powers of two meet the default of 128.
            while countMax >= batch.count { countMax /= 2 }
        } else if refusal.isOfTooLargeRequest {
            if batch.count == 1 { return [.tooLarge] }
            sizeMax = batch.reduce(0) { $0 + $1.size } / 2
        } else if refusal.code == .notFound {
            var leases = LeaseCache(client)
            for (place, step) in batch.enumerated() where step.action != .delete {
                if try await leases.isGone(step.lease) { skips[place] = .leaseGone }
            }
            if !skips.contains(.leaseGone) { throw refusal }
        } else {
            throw refusal
        }
        return skips
    }
}

extension EtcdError {
    var isOfTooManyOperations: Bool { message.hasSuffix("too many operations in txn request") }

    var isOfTooLargeRequest: Bool {
        message.hasSuffix("request is too large") || message.contains("larger than max")
    }
}
