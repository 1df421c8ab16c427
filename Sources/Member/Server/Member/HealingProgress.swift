import Drivers
import Glibc
import Journal
import Logging
import MemberCore
import Raft
import Replication
import Store
import Synchronization
import Telemetry

/// Opens the client ports of a starting member, and tells clients and the metrics while it heals.
///
/// Clients wait in the backlog during a start. A healing that takes longer opens the ports all the same, so
/// that clients are refused and go elsewhere, and the metrics can be read.
final class HealingProgress: Sendable {
    private let directory: DataDirectory
    private let membership: Membership
    private let lastTerms: Labelled<Gauge>
    private let lastIndexes: Labelled<Gauge>
    private let links: MemberLinks
    private let logger: Logger
    private let isHealing: Atomic<Bool>
    private let arePortsOpen = Atomic(false)

    init(
        isHealing: Bool, directory: DataDirectory, membership: Membership, links: MemberLinks,
        telemetry: MemberTelemetry
    ) {
        self.membership = membership
        self.directory = directory
        self.links = links
        logger = telemetry.logger
        self.isHealing = Atomic(isHealing)
        let registry = telemetry.registry
        let subject = "of the last entry of a member, while this one heals and has no leader."
        lastTerms = registry.gauges("etcd_server_healing_last_term", "The term " + subject, "name")
        lastIndexes = registry.gauges("etcd_server_healing_last_index", "The index " + subject, "name")
        registry.computed("etcd_server_is_healing", "1 while this member gets back data that it has lost.")
            .compute { [weak self] in self?.isUnderWay == true ? 1 : 0 }
        // Only a start makes them, so a member that has none never touches its disk for this.
        let databases = ((try? SystemDisk().list(directory.snapshots)) ?? []).filter {
            $0.hasPrefix("db.broken")
        }
        let copies =
            (databases.map { directory.snapshots + "/" + $0 } + [DurableLog.brokenPath(of: directory.wal)])
            .filter(Self.exists)
        registry.computed("etcd_disk_broken_copies", "Damaged databases and WALs that are kept aside.")
            .compute { Double(copies.count(where: Self.exists)) }
        let mayHaveLost = isHealing || Self.exists(directory.lostWrites)
        registry.computed(
            "etcd_server_has_lost_writes",
            "1 from a known loss of writes until member/lost-writes is deleted."
        )
        .compute { mayHaveLost && Self.exists(directory.lostWrites) ? 1 : 0 }
    }

    private static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }

    var isUnderWay: Bool { isHealing.load(ordering: .acquiring) }

    /// The ends of the logs that are known while there is no leader, the furthest first.
    private var ends: [(name: String, last: EntryID)] {
        guard links.status.standing.healing != nil else { return [] }
        return links.status.stalemate.ends.sorted { $0.last > $1.last }.map { end in
            let name = membership.member(end.member)?.name ?? ""
            return (name.isEmpty ? end.member.hex : name, end.last)
        }
    }

    /// Has to be called before the metrics are read.
    func updateMetrics() {
        lastTerms.removeAll()
        lastIndexes.removeAll()
        for (name, last) in ends {
            lastTerms.with(name).set(Int(clamping: last.term.rawValue))
            lastIndexes.with(name).set(Int(clamping: last.index.rawValue))
        }
    }

    /// The same ends as a text for the server's log. It is empty if there are none.
    var knownEnds: String {
        ends.map { "\($0.name) at term \($0.last.term.rawValue), index \($0.last.index.rawValue)" }
            .joined(separator: "; ")
    }

    /// Has to be called when the cluster knows this member, which it is told only by a member that is whole.
    func published() {
        if isUnderWay {
            do throws(BootError) { try PromiseFile(.healing, in: directory, on: SystemDisk()).remove() } catch
            {
                logger.warning("the next start will heal again", metadata: ["error": "\(error)"])
            }
            // The new log begins at a state of which there may be no file, and a rebuild would need one.
            links.switchboard.deliver(.event(.snapshotDemanded), to: links.switchboard.replica)
            isHealing.store(false, ordering: .releasing)
            if let index = links.status.stalemate.abandonedAfter {
                logger.error(
                    "a majority had lost the end of its logs; the cluster goes on with the furthest one",
                    metadata: ["writes-lost-after-index": .stringConvertible(index.rawValue)])
                let text =
                    "writes behind index \(index.rawValue) may be lost, and their revisions are used again"
                // The server's log has said the same.
                try? directory.noteLostWrites(text, on: SystemDisk())
            }
            logger.info("the member has healed")
        }
        openPorts()
    }

    func openPorts() {
        if !arePortsOpen.exchange(true, ordering: .acquiringAndReleasing) {
            links.switchboard.tellLoops(.serve)
        }
    }
}
