import Backend
import DaemonConfiguration
import MVCC
import MemberCore
import Net
import Services
import Store
import Telemetry

/// Finds a disk that hangs, and keeps the event loops away from it. Belongs to the peers thread, which waits
/// for no disk.
struct HungDiskWatch {
    /// A loop that has not ticked for so many looks is blocked. They take about a second. A clock would also
    /// count the time for which the whole process was paused.
    private static let blockedLooks = 4
    /// A loop that runs has ticked in this time.
    private static let lookIntervalMin = MemberSettings.expiryInterval * 2

    private let store: MemberStore
    private let links: MemberLinks
    private let telemetry: MemberTelemetry
    private let electionTimeout: Duration
    private let requestTimeout: Duration
    private var standstills = LoopStandstills()
    private var nextLook = MonotonicTime.now()

    init(
        _ store: MemberStore, _ links: MemberLinks, _ telemetry: MemberTelemetry,
        _ configuration: ServerConfiguration
    ) {
        (self.store, self.links, self.telemetry) = (store, links, telemetry)
        (electionTimeout, requestTimeout) = (
            configuration.consensus.electionTimeout, configuration.requestTimeout
        )
    }

    private var cache: PageCache { store.keyspace.environment.cache }

    mutating func tick(at now: MonotonicTime) {
        cache.isDiskStalled = links.status.isDiskStalled
        links.status.isDatabaseStalled = links.paging.step.duration(at: now.nanoseconds) >= electionTimeout
        links.status.hungDisk = hungDisk(at: now.nanoseconds)
        guard now >= nextLook else { return }
        nextLook = now + Self.lookIntervalMin
        standstills.look(at: telemetry.calls.pulses.all)
        // A loop has touched an evicted page before the hang was known. The others ask before they read now.
        if !standstills.loops(lasting: Self.blockedLooks).isEmpty { cache.markCold() }
    }

    /// A large flush may take seconds on a sound disk. It counts once a probe of etcd would have timed out.
    private func hungDisk(at now: Int64) -> MemberStatus.HungDisk? {
        if telemetry.metrics.disk.walCall.duration(at: now) >= HealthProbe.diskTimeMax { return .wal }
        let isReadHanging = links.paging.step.duration(at: now) >= HealthProbe.diskTimeMax
        return isReadHanging || links.flushStep.duration(at: now) >= requestTimeout ? .database : nil
    }
}
