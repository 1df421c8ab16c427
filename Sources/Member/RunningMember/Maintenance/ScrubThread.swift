import Backend
import Journal
import Logging
import MVCC
import Net
import Pacing
import Recovery
import Replication
import Services
import Store
import Synchronization
import Telemetry

/// The thread of the `Scrubber`: every --scrub-interval it reads database, snapshots and log, slowly.
package final class ScrubThread: Sendable {
    /// Bytes after which it pauses.
    private static let portion = 256 << 10
    /// A longer --scrub-interval would begin anew with each start, and might never end.
    private static let firstPauseMax = Duration.seconds(600)
    private static let niceness: Int32 = 10

    private let interval: Duration
    private let links: MemberLinks
    private let bell: Doorbell
    private let isStopping = Atomic(false)

    package init(every interval: Duration, _ links: MemberLinks) throws(NetError) {
        (self.interval, self.links, bell) = (interval, links, try Doorbell())
    }

    private var directory: DataDirectory { links.volume.directory }
    private var metrics: ScrubMetrics { links.metrics.scrub }

    /// Runs until `stop` is called. It begins with a pause, in which the member has other work to do.
    package func run() {
        Thread.standBack(by: Self.niceness)
        evictSegments()
        let pacer = links.backlogs.pacer
        var (unpaid, work) = (0, PacedWork(pacer))
        var scrubber = Scrubber(
            directory: directory, environment: links.store.keyspace.environment, disk: links.volume.disk
        ) {
            [self] size in
            unpaid += size
            guard unpaid >= Self.portion else { return true }
            defer { unpaid = 0 }
            metrics.readBytes.add(unpaid)
            return rest(work.pause(toLast: .seconds(unpaid) / pacer.limits.scrubRate, cost: unpaid))
        }
        scrubber.durable = { [links] in min(links.status.appliedIndex, links.status.durableIndex) }
        var pause = min(interval, Self.firstPauseMax)
        while interval > .zero, rest(pause) {
            pause = interval
            for subject in Scrubber.Subject.allCases where !isStopping.load(ordering: .acquiring) {
                if let damages = scrubber.read(subject) { report(damages, in: subject) }
            }
        }
    }

    package func stop() {
        isStopping.store(true, ordering: .releasing)
        bell.ring()
    }

    /// Drops what the start has read of the WAL from the page cache, which this disk does when a file closes.
    private func evictSegments() {
        for name in (try? links.volume.disk.list(directory.wal)) ?? [] where name.hasSuffix(".wal") {
            if let file = try? links.volume.disk.open("\(directory.wal)/\(name)", .read) {
                links.volume.disk.close(file)
            }
        }
    }

    /// Returns false when the member stops.
    private func rest(_ pause: Duration) -> Bool {
        let began = MonotonicTime.now()
        while !isStopping.load(ordering: .acquiring) {
            let left = pause - (MonotonicTime.now() - began)
            if left <= .zero { return true }
            bell.wait(timeout: min(left, .seconds(3600)))
        }
        return false
    }

    /// A running member has its entries in memory. So it goes on with a damaged log until the others can
    /// do without it.
    private var canBeSpared: Bool {
        let (members, active) = (links.store.membership.members, links.engine.activePeers)
        let present = members.count { !$0.isLearner && active[$0.id] != nil }
        return links.status.standing.leader != nil && present > members.count { !$0.isLearner } / 2
    }

    private func report(_ damages: [Scrubber.Damage], in subject: Scrubber.Subject) {
        for damage in damages {
            links.logger.error(
                "a stored file is damaged",
                metadata: ["files": "\(subject.rawValue)", "error": "\(damage.text)"])
            if let snapshot = damage.snapshot {
                links.switchboard.deliver(.damaged(snapshot), to: links.switchboard.snapshot)
            } else if subject == .log, links.settings.mayHeal, canBeSpared {
                links.switchboard.deliver(.logDamaged(reason: damage.text), to: links.switchboard.replica)
            }
        }
        metrics.damages.with(subject.rawValue).add(damages.count)
        metrics.completed.with(subject.rawValue).set(Int(WallTime.seconds()))
    }
}
