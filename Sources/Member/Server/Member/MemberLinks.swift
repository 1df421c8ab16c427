import MVCC
import MemberCore
import Raft
import Store
import Transfer

/// How a thread of a member reaches the others: their mailboxes, and the values that they publish.
struct MemberLinks: Sendable {
    let switchboard: Switchboard
    let guests: GuestTurns
    let status = MemberStatus()
    let sizes: BackendSizes
    let loadedSnapshot = LoadedSnapshot()
    let engine: EngineLink
    /// The source of request ids. An id names the thread that gets the answer.
    let boot: RequestIDs.Boot

    init(store: MemberStore, loopCount: Int, flushing: FlushPolicy, requestTimeout: Duration) throws {
        switchboard = try Switchboard(
            loopCount: loopCount, passwordThreads: Processors.passwordThreads, keyspace: store.keyspace,
            flushing: flushing)
        sizes = BackendSizes(store.keyspace)
        boot = RequestIDs.Boot(member: store.membership.localID, microseconds: WallTime.microseconds())
        guests = GuestTurns(switchboard: switchboard, keyspace: store.keyspace, boot: boot)
        engine = EngineLink(
            switchboard: switchboard, guests: guests, status: status, sizes: sizes,
            passwordTimeout: requestTimeout)
    }
}
