import DaemonConfiguration
import Journal
import Logging
import Pacing
import Recovery
import RunningMember
import Services
import Supervision
import Synchronization

/// What the `Supervisor` needs to know of the disk: the list in --members-file, the free space, and the
/// samples of revisions. Another thread reads and writes them, because the peers thread must not wait for a
/// disk.
final class DiskFacts: Sendable {
    private struct State {
        var lastRead: Result<InitialCluster, InitialCluster.Problem>?
        var list: MemberList?
        var freeBytes = Int64.max
    }

    private let membersFile: String
    private let quota: Int64
    private let directory: DataDirectory
    private let sizes: BackendSizes
    private let logger: Logger
    private let state: Mutex<State>
    private let unsaved = Mutex<RevisionSamples?>(nil)
    /// As they were at the start.
    let revisionSamples: RevisionSamples

    init(_ configuration: ServerConfiguration, directory: DataDirectory, sizes: BackendSizes, logger: Logger)
    {
        (self.directory, self.sizes, self.logger) = (directory, sizes, logger)
        revisionSamples = RevisionSamples(in: directory, on: SystemDisk())
        membersFile = configuration.cluster.membersFile
        quota = Int64(configuration.storage.quotaBytes ?? .max)
        state = Mutex(State(list: membersFile.isEmpty ? MemberList(configuration) : nil))
    }

    /// With --members-file it is nil unless the last two reads have found the same list, which a file that is
    /// being written has not.
    var list: MemberList? { state.withLock { $0.list } }

    var space: DatabaseSpace {
        let (size, packed) = (sizes.current, sizes.packed)
        var space = DatabaseSpace(
            file: packed.file, copy: packed.copy, inUse: PlainSize(size.inUse),
            limit: PlainSize(min(quota, size.capacity)),
            diskFree: PackedSize(state.withLock { $0.freeBytes }))
        space.isOutdated = size.isOutdated
        return space
    }

    /// They are written by the next `exchange`.
    func save(_ samples: RevisionSamples) { unsaved.withLock { $0 = samples } }

    /// Only one thread may call this.
    func exchange() {
        // Without the file, history only stays longer after a restart.
        try? unsaved.withLock { $0.take() }?.save(in: directory, on: SystemDisk())
        var next = state.withLock { $0 }
        next.freeBytes = Int64(clamping: SystemDisk().freeBytes(at: directory.snapshots) ?? .max)
        if !membersFile.isEmpty {
            let read = Result { () throws(InitialCluster.Problem) in try InitialCluster(file: membersFile) }
            if read != next.lastRead, case .failure(let problem) = read {
                logger.warning("the members stay as they are", metadata: ["error": "\(problem)"])
            }
            next.list = read == next.lastRead ? (try? read.get()).map(MemberList.init(file:)) : nil
            next.lastRead = read
        }
        state.withLock { [next] in $0 = next }
    }
}
