import Journal
import MVCC
import Store

/// The replicated state of a member. The apply thread changes it, and every thread may read it.
struct MemberStore: Sendable {
    let keyspace: Keyspace
    let lessor: Lessor
    let membership: Membership
    let alarms = Alarms()
    let auth: AuthStore

    /// Restores the state that `Booter` has read.
    init(_ booted: borrowing Boot, _ consensus: ServerConfiguration.Consensus, tokens: TokenProvider) throws {
        keyspace = booted.keyspace
        lessor = Lessor(
            minimumTTL: Lessor.minimumTTL(
                electionTicks: consensus.electionTicks,
                heartbeatMilliseconds: Int(consensus.heartbeatInterval / .milliseconds(1))))
        membership = Membership(localID: booted.metadata.memberID, clusterID: booted.metadata.clusterID)
        auth = AuthStore(provider: tokens)
        try booted.state.restore(
            lessor: lessor, membership: membership, alarms: alarms, auth: auth, keyspace: keyspace)
    }
}
