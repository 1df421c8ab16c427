import Glibc
import Journal
import Logging
import MemberCore
import Net
import Raft
import Replication
import Store
import Synchronization
import Telemetry

/// Opens the client ports of a starting member, and tells clients, the log and the metrics while it heals.
///
/// Clients wait in the backlog during a start. A healing that takes longer opens the ports all the same, so
/// that clients are refused and go elsewhere, and the metrics can be read.
final class HealingProgress: Sendable {
    private static let patience = Duration.seconds(1)
    private static let reportInterval = Duration.seconds(10)

    private let directory: DataDirectory
    private let links: MemberLinks
    private let logger: Logger
    private let isHealing: Atomic<Bool>
    private let arePortsOpen = Atomic(false)

    init(isHealing: Bool, directory: DataDirectory, links: MemberLinks, telemetry: MemberTelemetry) {
        self.directory = directory
        self.links = links
        logger = telemetry.logger
        self.isHealing = Atomic(isHealing)
        let registry = telemetry.registry
        registry.computed("etcd_server_is_healing", "1 while this member gets back data that it has lost.")
            .compute { [weak self] in self?.isUnderWay == true ? 1 : 0 }
        // Only a start makes them, so a member that has none never touches its disk for this.
        let copies = [directory.database + ".broken", DurableLog.brokenPath(of: directory.wal)]
            .filter(Self.exists)
        registry.computed("etcd_disk_broken_copies", "Damaged databases and logs that are kept aside.")
            .compute { Double(copies.count(where: Self.exists)) }
    }

    private static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }

    var isUnderWay: Bool { isHealing.load(ordering: .acquiring) }

    /// Has to be called when the event loops run.
    func watch() throws(NetError) {
        guard isUnderWay else { return }
        try Thread(name: "healing-report") { [self] in
            Thread.pause(for: Self.patience)
            while isUnderWay {
                openPorts()
                logger.warning("the member is healing", metadata: ["waiting-for": "\(awaited)"])
                Thread.pause(for: Self.reportInterval)
            }
        }.detach()
    }

    private var awaited: String {
        switch links.status.standing.healing {
        case .answer(let voter): "an answer of member \(voter.hex): start it, or remove it if it is lost"
        case .leader: "a leader, which the other members have to elect"
        case .entries, nil: "the leader's data"
        }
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
            logger.info("the member has healed")
        }
        openPorts()
    }

    private func openPorts() {
        if !arePortsOpen.exchange(true, ordering: .acquiringAndReleasing) {
            links.switchboard.tellLoops(.serve)
        }
    }
}
