import MVCC
import Raft

/// The replicated state of a member. Its `StateMachine` changes it, and every thread may read it.
package struct MemberStore: Sendable {
    package let keyspace: Keyspace
    package let lessor: Lessor
    package let membership: Membership
    package let alarms = Alarms()
    package let doubtfulEntries = DoubtfulEntries()
    package let auth: AuthStore

    /// Restores the state of a database: `state` is what `StoredState.load` has found beside the keys.
    package init(
        _ keyspace: Keyspace, _ state: StoredState, localID: MemberID, clusterID: UInt64, minimumTTL: Int64,
        tokens: TokenProvider
    ) throws(StoredState.LoadError) {
        self.keyspace = keyspace
        lessor = Lessor(minimumTTL: minimumTTL)
        membership = Membership(localID: localID, clusterID: clusterID)
        auth = AuthStore(provider: tokens)
        auth.restore(state.auth)
        try state.restore(lessor: lessor, membership: membership, alarms: alarms, keyspace: keyspace)
    }
}
