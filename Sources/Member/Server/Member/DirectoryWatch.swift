import FileOwner
import Journal
import Logging
import Net
import Raft
import Recovery
import Replication
import RunningMember
import Store
import Telemetry

/// Notices when the folders of a running member are deleted, moved or replaced. Its open files would go on
/// taking writes that no later start finds.
///
/// The member then ends, unless it is the only voter. The open database of that one is the last copy, so it
/// refuses clients and waits for the operator to save a backup.
final class DirectoryWatch: Sendable {
    private static let interval = Duration.milliseconds(500)

    private let log: String

    init(_ directory: DataDirectory) { log = directory.wal }

    /// Ties the process to these folders. Has to be called once, when the start has made them.
    static func open(_ directory: DataDirectory) throws {
        for path in [directory.snapshots, directory.wal, directory.member] {
            OpenedFolders.add(path, descriptor: try SystemDisk().open(path, .read).descriptor)
        }
    }

    /// Watches on a thread of its own until the process ends, and reads the `DiskFacts` there.
    func start(for member: Member) throws(NetError) {
        try Thread(name: "directory-watch") { [self] in
            while true {
                member.diskFacts.exchange()
                Thread.pause(for: Self.interval)
                look(member.store.membership, member.links.status, member.telemetry)
            }
        }.detach()
    }

    private func look(_ membership: Membership, _ status: MemberStatus, _ telemetry: MemberTelemetry) {
        let lostFolder = OpenedFolders.lost
        if membership.members.contains(where: { !$0.isLearner && $0.id != membership.localID }) {
            // The scrubber finds segments that are missing, and the member heals.
            guard let lostFolder else { return }
            telemetry.fatal(
                "\(lostFolder) was deleted or replaced while the member ran. Put it back and start the "
                    + "member again, or replace the member (docs/operating/members.md)")
        }
        let lost = lostFolder ?? ((try? DurableLog.exists(in: log)) == false ? log : nil)
        guard status.set(.lostDirectory, lost != nil) else { return }
        guard let lost else { return telemetry.logger.info("the data directory is back") }
        let advice = "do not stop the member before `etcdctl snapshot save` has saved its data"
        telemetry.logger.error(
            "the data directory was deleted or replaced; clients are refused",
            metadata: ["path": "\(lost)", "advice": "\(advice)"])
    }
}
