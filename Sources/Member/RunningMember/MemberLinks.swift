import Backend
import Journal
import Logging
import MVCC
import Net
import Pacing
import Raft
import Recovery
import Replication
import Services
import Store
import Telemetry
import Transfer

/// What the threads of a running member share: its state, their mailboxes, and the values that they publish.
/// Every driver is made from it, in the daemon and in the simulation.
package final class MemberLinks: Sendable {
    package let settings: MemberSettings
    package let store: MemberStore
    /// Its disk is for work that shares the volume with the WAL.
    package let volume: Volume
    package let switchboard: Switchboard
    package let guests: GuestTurns
    package let status: MemberStatus
    package let backlogs: Backlogs
    package let sizes: BackendSizes
    package let loadedSnapshot: LoadedSnapshot
    package let engine: EngineLink
    /// The source of request ids. An id names the thread that gets the answer.
    package let boot: RequestIDs.Boot
    /// See `Boot.bumpMark`.
    package let bumpMark: BumpMark?
    /// The last entry that the database had at the start.
    let startIndex: LogIndex

    package init(
        _ settings: MemberSettings, _ store: MemberStore, on volume: Volume, after booted: borrowing Boot,
        pacer: Pacer, boot: RequestIDs.Boot, in surroundings: Surroundings
    ) throws(NetError) {
        (self.settings, self.store, self.volume, self.boot) = (settings, store, volume, boot)
        status = MemberStatus(loopCount: settings.loopCount)
        (bumpMark, startIndex) = (booted.bumpMark, booted.state.consistentIndex)
        status.set(.healing, booted.isHealing)
        status.isStateUnproved = volume.directory.hasKeptState(on: volume.disk)
        switchboard = try Switchboard(
            loopCount: settings.loopCount, passwordThreads: settings.passwordThreads,
            flushDemand: FlushDemand(
                keyspace: store.keyspace, policy: settings.flushing, membership: store.membership),
            in: surroundings)
        backlogs = Backlogs(pacer, keyspace: store.keyspace, status: status)
        loadedSnapshot = LoadedSnapshot(compression: store.keyspace.environment.compression)
        sizes = BackendSizes(backlogs)
        guests = GuestTurns(switchboard: switchboard, backlogs: backlogs, boot: boot)
        engine = EngineLink(
            switchboard: switchboard, guests: guests, status: status, sizes: sizes,
            passwordTimeout: settings.requestTimeout)
    }

    package var now: MonotonicTime { switchboard.surroundings.now() }
    package var logger: Logger { switchboard.surroundings.logger }
    package var metrics: ServerMetrics { switchboard.surroundings.metrics }

    /// Since when each other member is connected, without those that tell their leader of a hung disk. Only
    /// these count for a quorum.
    package var soundPeers: [MemberID: MonotonicTime] {
        let stalled = status.stalledPeers
        return engine.activePeers.filter { !stalled.contains($0.key) }
    }

    package func makeMachine(_ state: StoredState) -> StateMachine {
        StateMachine(store, state, boot: boot) { [weak switchboard] in
            switchboard?.tellLoops(.compacted(through: $0))
        }
    }

    package func servicesContext(_ limits: ServicesLimits, metrics: CallMetrics) -> ServicesContext {
        var context = ServicesContext(
            member: store.membership.localID, clusterID: store.membership.clusterID, limits: limits,
            engine: engine,
            keyspace: store.keyspace, lessor: store.lessor, membership: store.membership,
            alarms: store.alarms,
            auth: store.auth, metrics: metrics, boot: boot, clock: switchboard.surroundings.now)
        context.proposed = backlogs.pacer.proposed
        return context
    }
}
