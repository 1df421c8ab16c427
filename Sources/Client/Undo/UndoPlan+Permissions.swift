import EtcdAPI
import EtcdClient
import FoundationEssentials

extension UndoPlan {
    /// The search ends with this many keys that the user may not write.
    private static let deniedKeysMax = 10
    /// The default of `--max-txn-ops`.
    private static let probedKeysMax = 128

    /// Throws if the user may not write all keys of the plan, and names the first of them. It changes
    /// nothing: a member checks the permissions for a branch of a Txn even if it does not take that branch.
    package func checkPermissions() async throws {
        // This call succeeds only for root, or without authentication.
        let roles: AuthRoleListResponse? = try? await keys.client.ask(.roleList, AuthRoleListRequest())
        if roles != nil { return }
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

    /// Halves a batch that is refused until single keys are left. Other failures are left to the writes.
    private func probe(_ batch: ArraySlice<Step>, denied: inout [[UInt8]]) async {
        guard let first = batch.first, denied.count < Self.deniedKeysMax else { return }
        var never = Compare()
        (never.key, never.target, never.result) = (first.pair.key, .version, .less)
        never.version = 0
        var request = TxnRequest()
        (request.compare, request.success) = ([never], batch.map(\.write))
        do throws(EtcdError) { _ = try await keys.client.ask(.txn, request) as TxnResponse } catch {
            let isDenied = error.code == .permissionDenied
            if batch.count == 1 { return denied += isDenied ? [first.key] : [] }
            guard isDenied || error.isOfTooManyOperations || error.isOfTooLargeRequest else { return }
            await probe(batch.prefix(batch.count / 2), denied: &denied)
            await probe(batch.dropFirst(batch.count / 2), denied: &denied)
        }
    }
}
