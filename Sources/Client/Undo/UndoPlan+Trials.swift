import EtcdAPI
import EtcdClient
import FoundationEssentials

extension UndoPlan {
    package static let severalTransactionsText =
        "the plan does not fit in one transaction (--max-txn-ops, --max-request-bytes), so readers can see a "
        + "part of it"

    /// The search ends with this many keys that the user may not write.
    private static let deniedKeysMax = 10
    /// The default of `--max-txn-ops`.
    private static let probedKeysMax = 128
    /// A sixth of the default of `--max-request-bytes`.
    private static let smallPlanSize = 256 << 10

    /// Throws if the user may not write all keys of the plan, and names the first of them. It changes
    /// nothing: a member checks the permissions for a branch of a Txn even if it does not take that branch.
    package func checkPermissions() async throws {
        guard keys.mayLackRights else { return }
        var (batch, denied) = ([Step](), [[UInt8]]())
        let next = steps()
        while denied.count < Self.deniedKeysMax, var step = try next() {
            guard step.action.writes else { continue }
            (step.pair.value, step.present) = (Data(), Pair())
            batch.append(step)
            if batch.count == Self.probedKeysMax {
                await probe(batch[...], denied: &denied)
                batch = []
            }
        }
        await probe(batch[...], denied: &denied)
        if !denied.isEmpty { throw UndoError.denied(denied, isAll: denied.count < Self.deniedKeysMax) }
    }

    /// Tells whether the cluster takes the plan as one Txn. Throws if it does not even take the largest step.
    ///
    /// Only a Txn that may write is held to --max-request-bytes. So a user who `mayOnlyRead` is spared that
    /// trial, and a denial in the audit log, unless the plan is large.
    package func fitsOneTransaction(mayOnlyRead: Bool = false) async throws -> Bool {
        var (all, size, largest) = ([Step](), 0, nil as Step?)
        let next = steps()
        while var step = try next() {
            guard step.action.writes else { continue }
            step.present = Pair()
            size += step.size
            if step.size > largest?.size ?? 0 { largest = step }
            if all.count < PlanWriter.bounds.count, size <= PlanWriter.bounds.size { all.append(step) }
        }
        func isRefused(_ steps: [Step]) async -> Bool {
            // It has the size of the real Txn, but no Put, which near the quota would raise the alarm
            // NOSPACE.
            var request = trial(of: steps[...])
            request.success = steps.map(\.read)
            if !mayOnlyRead || size > Self.smallPlanSize {
                request.success[0].requestDeleteRange.key = steps[0].pair.key
            }
            // The guard is of a key of the plan, because any other might be denied. No key has this value.
            (request.compare[0].target, request.compare[0].result) = (.value, .equal)
            request.compare[0].value =
                Data((0..<16).map { _ in UInt8.random(in: 0...255) })
                + Data(count: steps.reduce(0) { $0 + $1.pair.value.count })
            do throws(EtcdError) { _ = try await keys.client.ask(.txn, request) as TxnResponse } catch {
                return error.isOfTooManyOperations || error.isOfTooLargeRequest
            }
            return false
        }
        guard let largest else { return true }
        if all.count == writeCount, await !isRefused(all) { return true }
        if await isRefused([largest]) { throw UndoError.tooLarge(largest.key) }
        return false
    }

    /// Returns a Txn of the steps with a guard that never holds.
    private func trial(of batch: ArraySlice<Step>) -> TxnRequest {
        var request = TxnRequest()
        (request.compare, request.success) = (batch.map(\.condition), batch.map(\.write))
        (request.compare[0].target, request.compare[0].result, request.compare[0].version) = (
            .version, .less, 0
        )
        return request
    }

    /// Halves a batch that is refused until single keys are left. Other failures are left to the writes.
    private func probe(_ batch: ArraySlice<Step>, denied: inout [[UInt8]]) async {
        guard let first = batch.first, denied.count < Self.deniedKeysMax else { return }
        do throws(EtcdError) { _ = try await keys.client.ask(.txn, trial(of: batch)) as TxnResponse } catch {
            let isDenied = error.code == .permissionDenied
            if batch.count == 1 { return denied += isDenied ? [first.key] : [] }
            guard isDenied || error.isOfTooManyOperations || error.isOfTooLargeRequest else { return }
            await probe(batch.prefix(batch.count / 2), denied: &denied)
            await probe(batch.dropFirst(batch.count / 2), denied: &denied)
        }
    }
}
