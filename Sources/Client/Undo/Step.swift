import EtcdAPI
import FoundationEssentials

/// What a plan does about one key that differs from its past.
package struct Step: Sendable {
    package enum Action: UInt8, CaseIterable, Sendable {
        case create, change, delete
        /// The key was written since, and the user wants such keys left alone.
        case keep
        /// The key had a lease that has ended. Without that it would never expire, so it is left out.
        case leaseGone
        /// The key has a living lease, or would come back with one. It may be a lock or a registration.
        case leased

        package var writes: Bool { self == .create || self == .change || self == .delete }
    }

    package let action: Action
    /// The key with the value and the lease to write. `modRevision` is that of the key when the plan was
    /// made, or 0 if it did not exist.
    var pair: Pair
    /// The value and the lease that the step removes.
    var present = Pair()

    package var key: [UInt8] { Array(pair.key) }
    package var lease: Int64 { action == .leased && present.lease != 0 ? present.lease : pair.lease }

    /// Whether the key existed when the plan was made.
    package var exists: Bool { pair.modRevision != 0 }

    /// Holds while nobody else has written the key.
    var condition: Compare {
        var compare = Compare()
        (compare.key, compare.target, compare.result) = (pair.key, .mod, .equal)
        compare.modRevision = pair.modRevision
        return compare
    }

    var write: RequestOp {
        var operation = RequestOp()
        if action == .delete {
            operation.requestDeleteRange.key = pair.key
        } else {
            var put = PutRequest()
            (put.key, put.value, put.lease) = (pair.key, pair.value, pair.lease)
            operation.requestPut = put
        }
        return operation
    }

    /// Reads the present revision of the key.
    var read: RequestOp {
        var operation = RequestOp()
        operation.requestRange.key = pair.key
        operation.requestRange.keysOnly = true
        return operation
    }

    /// No more than the bytes that it adds to a Txn.
    var size: Int { 2 * pair.key.count + pair.value.count + 12 }
}
