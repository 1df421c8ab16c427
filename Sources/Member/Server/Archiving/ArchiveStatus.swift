import Archive
import Journal
import Logging
import Pacing
import Recovery
import Synchronization
import Telemetry

/// What the log and the metrics tell of the archive. Any thread may call it. A trouble is logged when it
/// begins and when it ends.
final class ArchiveStatus: Sendable {
    enum Work: String, Sendable {
        case entries = "write entries"
        case base = "make a base"
        case copy = "write a base or merge files"
        case retention = "check and remove files"
    }

    /// From this age of the oldest waiting entry on, the archive counts as behind.
    private static let lagMax = Duration.seconds(3)

    private let timeline: Timeline
    private let logger: Logger
    private let failing = Mutex<Set<Work>>([])
    private let wasBehind = Atomic(false)
    private let wasOverSize = Atomic(false)
    private let isFailing: Gauge
    private let hasBase: Gauge
    private let revision: Gauge
    private let size: Gauge
    private let backlogRatio: Gauge
    private let gaps: Counter
    private let lastGap: Gauge
    private let lastCopy: Gauge
    private let copiedRevision: Gauge
    private let copyStamp: CopyStamp

    init(_ settings: ArchiveSettings, timeline: Timeline, telemetry: MemberTelemetry) {
        var logger = telemetry.logger
        logger[metadataKey: "archive-dir"] = "\(settings.directory)"
        self.logger = logger
        self.timeline = timeline
        let registry = telemetry.registry
        isFailing = registry.gauge("etcd_archive_failing", "1 while the archive cannot be written.")
        hasBase = registry.gauge("etcd_archive_has_base", "1 while the newest entries have a base.")
        revision = registry.gauge("etcd_archive_revision", "The newest revision that can be restored.")
        size = registry.gauge("etcd_archive_size_bytes", "Bytes of this member's files in the archive.")
        backlogRatio = registry.gauge(
            "etcd_archive_backlog_ratio",
            "Entries that are not archived yet, as a share of what the WAL may keep. Above 1 a gap follows.")
        gaps = registry.counter("etcd_archive_gaps_total", "Gaps in this member's archive.")
        lastGap = registry.gauge(
            "etcd_archive_last_gap_timestamp_seconds", "When the last gap was noticed, in Unix time.")
        lastCopy = registry.gauge(
            "etcd_archive_copied_timestamp_seconds",
            "When the archive was last copied, in Unix time. 0 if nobody copies it, 1 before the first copy.")
        copiedRevision = registry.gauge(
            "etcd_archive_copied_revision", "The newest revision that the copy can restore; 0 if unknown.")
        copyStamp = CopyStamp(archive: settings.directory)
        registry.computed("etcd_archive_lag_seconds", "Age of the oldest entry that is not archived yet.")
            .compute { Self.lag(of: timeline) / .seconds(1) }
    }

    private static func lag(of timeline: Timeline) -> Duration {
        timeline.waitingSince.map { max(.zero, Timestamp.now() - $0) } ?? .zero
    }

    var isBehind: Bool { Self.lag(of: timeline) >= Self.lagMax }

    /// Logs when the archive has fallen behind, and when it has caught up.
    func checkLag(within volume: VolumeSurvey?) {
        backlogRatio.set(volume?.share(ofClaim: PackedSize(timeline.size)) ?? 0)
        let isBehind = isBehind
        guard wasBehind.exchange(isBehind, ordering: .relaxed) != isBehind else { return }
        if isBehind {
            logger.warning("the archive is behind: new entries wait in the WAL")
        } else {
            logger.info("the archive has caught up")
        }
    }

    func notSaved(_ error: DiskError) {
        logger.warning(
            "failed to save the times of the entries that the archive lacks", metadata: ["error": "\(error)"])
    }

    func gap(after moment: Moment, _ reason: String) {
        gap(reason, ["last-revision": .stringConvertible(moment.revision), "last-time": "\(moment.time)"])
    }

    func gap(_ reason: String, _ fields: Logger.Metadata = [:]) {
        logger.error("the archive has a gap; a new base follows: \(reason)", metadata: fields)
        lastGap.set(Int(WallTime.seconds()))
        gaps.add()
    }

    func note(_ work: Work, failure: String?) {
        let isChange = failing.withLock { failing in
            defer { isFailing.set(!failing.isEmpty) }
            return failure == nil ? failing.remove(work) != nil : failing.insert(work).inserted
        }
        guard isChange else { return }
        if let failure {
            logger.error("the archive cannot \(work.rawValue)", metadata: ["error": "\(failure)"])
        } else {
            logger.info("the archive can \(work.rawValue) again")
        }
    }

    func note(isOverSize: Bool) {
        guard wasOverSize.exchange(isOverSize, ordering: .relaxed) != isOverSize, isOverSize else { return }
        logger.warning("the newest base and its entries alone exceed --archive-max-bytes, and are kept")
    }

    /// This reads from the archive's disk, which may hang, so only the archiver's thread may call it.
    func checkCopy() {
        lastCopy.set(copyStamp.seconds ?? 0)
        copiedRevision.set(Double(copyStamp.revision ?? 0))
    }

    /// Tells the events of the archiver, and takes them from it. Only its own thread may.
    func update(from archiver: Archiver) {
        for event in archiver.events { report(event) }
        archiver.events = []
        hasBase.set(archiver.hasBase)
        size.set(Double(archiver.size))
        if archiver.hasBase { revision.set(Double(archiver.position.revision)) }
    }

    private func report(_ event: Archiver.Event) {
        func fields(_ path: String, _ moment: Moment) -> Logger.Metadata {
            ["path": "\(path)", "revision": .stringConvertible(moment.revision)]
        }
        switch event {
        case .began(let folder, let moment):
            logger.info("began a folder of the archive", metadata: fields(folder, moment))
        case .resumed(let folder, let moment):
            logger.info("continued a folder of the archive", metadata: fields(folder, moment))
        case .broken(let folder):
            gap("files are lost or damaged, or the log does not continue them", ["path": "\(folder)"])
        case .gap(let moment, let cause): gap(after: moment, "\(cause)")
        case .base(let path, let header):
            var metadata = fields(path, header.to)
            metadata["size-bytes"] = .stringConvertible(header.size)
            logger.info("wrote a base of the archive", metadata: metadata)
        }
    }
}
