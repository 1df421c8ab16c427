import Backend
import Logging
import MVCC
import MemberCore
import Net
import Services
import Store
import Telemetry

/// Keeps the event loops away from a disk that hangs. Belongs to the peers thread.
///
/// A loop that has touched an evicted page before the hang was known cannot be woken, and cannot send its
/// clients on. Their connections are ended instead, so that they come back to another loop or member.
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
    private var standstills = LoopStandstills()
    private var nextLook = MonotonicTime.now()

    init(_ store: MemberStore, _ links: MemberLinks, _ telemetry: MemberTelemetry, electionTimeout: Duration)
    {
        (self.store, self.links, self.telemetry) = (store, links, telemetry)
        self.electionTimeout = electionTimeout
    }

    private var cache: PageCache { store.keyspace.environment.cache }

    /// The clients of a cluster that needs this member would only lose their calls in flight.
    private var mayDisconnect: Bool {
        let others = store.membership.members.count { !$0.isLearner && $0.id != store.membership.localID }
        return others >= 2 && (links.status.isDiskStalled || links.status.isDatabaseStalled)
    }

    mutating func tick(at now: MonotonicTime) {
        cache.isDiskStalled = links.status.isDiskStalled
        // Where the kernel does not tell which pages it has, any read may be the one that waits for the disk.
        links.status.isDatabaseStalled =
            cache.isDiskStalled && !cache.isVisible
            || links.paging.step.duration(at: now.nanoseconds) >= electionTimeout
        guard now >= nextLook else { return }
        nextLook = now + Self.lookIntervalMin
        standstills.look(at: telemetry.calls.pulses.all)
        for loop in standstills.loops(lasting: Self.blockedLooks) {
            // The other loops ask before they read now. If the WAL is idle or on another disk, it is the
            // paging thread that finds the hang.
            cache.markCold()
            if mayDisconnect { disconnectClients(of: loop) }
        }
    }

    private func disconnectClients(of loop: Int) {
        guard case let count = links.loopSockets[loop].disconnectAll(), count > 0 else { return }
        telemetry.logger.warning(
            "an event loop waits for a disk that hangs; its clients were disconnected",
            metadata: ["loop": .stringConvertible(loop), "connections": .stringConvertible(count)])
    }
}
