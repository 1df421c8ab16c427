import Backend
import DaemonConfiguration
import Drivers
import Journal
import Logging
import MemberCore
import Net
import Pacing
import Replication
import Services
import Store
import Synchronization
import Telemetry

/// The thread of the `Scrubber`: every --scrub-interval it reads database, snapshots and log, slowly.
final class ScrubThread: Sendable {
    /// Bytes after which it pauses.
    private static let portion = 256 << 10
    /// A longer --scrub-interval would begin anew with each start, and might never end.
    private static let firstPauseMax = Duration.seconds(600)
    private static let niceness: Int32 = 10

    private let directory: DataDirectory
    private let environment: Environment
    private let interval: Duration
    private let mayHeal: Bool
    private let membership: Membership
    private let links: MemberLinks
    private let metrics: ScrubMetrics
    private let logger: Logger
    private let bell: Doorbell
    private let isStopping = Atomic(false)

    init(
        directory: DataDirectory, environment: Environment, configuration: ServerConfiguration,
        membership: Membership, links: MemberLinks, telemetry: MemberTelemetry
    ) throws(NetError) {
        self.directory = directory
        self.environment = environment
        interval = configuration.diagnostics.scrubInterval
        mayHeal = configuration.mayHeal
        self.membership = membership
        self.links = links
        metrics = telemetry.metrics.scrub
        logger = telemetry.logger
        bell = try Doorbell()
    }

    /// Runs until `stop` is called. It begins with a pause, in which the member has other work to do.
    func run() {
        Thread.standBack(by: Self.niceness)
        evictSegments()
        let pacer = links.backlogs.pacer
        var (unpaid, work) = (0, PacedWork(pacer))
        var scrubber = Scrubber(directory: directory, environment: environment, disk: links.disk) {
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

    func stop() {
        isStopping.store(true, ordering: .releasing)
        bell.ring()
    }

    /// Drops what the start has read of the WAL from the page cache, which this disk does when a file closes.
    private func evictSegments() {
        for name in (try? links.disk.list(directory.wal)) ?? [] where name.hasSuffix(".wal") {
            if let file = try? links.disk.open("\(directory.wal)/\(name)", .read) { links.disk.close(file) }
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
        let (members, active) = (membership.members, links.engine.activePeers)
        let present = members.count { !$0.isLearner && active[$0.id] != nil }
        return links.status.standing.leader != nil && present > members.count { !$0.isLearner } / 2
    }

    private func report(_ damages: [Scrubber.Damage], in subject: Scrubber.Subject) {
        for damage in damages {
            logger.error(
                "a stored file is damaged",
                metadata: ["files": "\(subject.rawValue)", "error": "\(damage.text)"])
            if let snapshot = damage.snapshot {
                links.switchboard.deliver(.damaged(snapshot), to: links.switchboard.snapshot)
            } else if subject == .log, mayHeal, canBeSpared {
                links.switchboard.deliver(.logDamaged(reason: damage.text), to: links.switchboard.replica)
            }
        }
        metrics.damages.with(subject.rawValue).add(damages.count)
        metrics.completed.with(subject.rawValue).set(Int(WallTime.microseconds() / 1_000_000))
    }
}
