import Archive
import DaemonConfiguration
import Journal
import Recovery

/// Keeps members that have lost all data from bootstrapping an empty cluster beside the copy of their
/// archive (--guard-archive-copy). It does not hold up a member that finds its cluster.
struct BootstrapGuard {
    private let inquiry: CopyInquiry
    private(set) var state = CopyInquiry.State.asked

    /// Asks the copier. Nil if there is nothing to guard, or a restore is asked for.
    init?(_ flags: ServerConfiguration.Archive) throws(BootError) {
        guard flags.guardsCopy, flags.restoreSource.isEmpty else { return nil }
        inquiry = CopyInquiry(archive: flags.directory)
        do throws(DiskError) { try inquiry.set(.asked) } catch {
            throw .configuration("--guard-archive-copy cannot write into --archive-dir: \(error)")
        }
    }

    mutating func look() { state = inquiry.state ?? .asked }

    func end() { inquiry.withdraw() }

    /// Why no empty cluster may be bootstrapped, or nil.
    var objection: String? {
        switch state {
        case .storeIsEmpty: nil
        case .asked: "`etcdutl archive copy` has not yet said whether its store has an archive"
        case .storeIsUnreadable:
            "`etcdutl archive copy` cannot list its store, which may have an archive: see its log"
        case .storeHasArchive:
            "the store of `etcdutl archive copy` has an archive, so no empty cluster is bootstrapped. "
                + "To restore it, set restore.to=newest in the Helm chart, or else --restore-from. "
                + "To begin empty, give the copy another place (backup.remote)"
        }
    }
}
