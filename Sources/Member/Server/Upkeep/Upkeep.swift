import DaemonConfiguration
import Journal
import Logging
import MemberCore
import Net
import Raft
import Services
import Store
import Synchronization

/// What a member knows for the upkeep of its cluster: the list in --members-file, and whether it has space to
/// give back. The housekeeper reads the disk for that, because the peers thread, which acts on it, must not.
final class Upkeep: Sendable {
    private struct State {
        var lastLook: (time: MonotonicTime, inUse: Int64)?
        var lastRead: Result<InitialCluster, InitialCluster.Problem>?
        var listed: InitialCluster?
        var verdict = ReclaimPolicy.Verdict.keep
    }

    /// Set from before this member asks whether another one reclaims, until it has given up or is done.
    let isReclaiming = Atomic(false)
    let departure = Atomic(Departure.Stage.staying)
    private let configuration: ServerConfiguration
    private let folder: String
    private let charter: Charter?
    private let links: MemberLinks
    private let logger: Logger
    private let state = Mutex(State())

    /// The time between two looks at the disk, and between two questions to the other members.
    static let interval = Duration.milliseconds(500)

    /// `folder` is that of the database.
    init(
        _ configuration: ServerConfiguration, folder: String, charter: Charter?, links: MemberLinks,
        logger: Logger
    ) {
        (self.configuration, self.folder, self.charter) = (configuration, folder, charter)
        (self.links, self.logger) = (links, logger)
    }

    /// Nil unless the last two looks have found the same list, which a file that is being written has not.
    var listed: InitialCluster? { state.withLock { $0.listed } }
    var isReclaimDue: Bool { state.withLock { $0.verdict == .reclaim } }
    var policy: ReclaimPolicy { ReclaimPolicy(links.sizes.current, quota: configuration.storage.quotaBytes) }

    /// Only the housekeeper calls this.
    func look(at now: MonotonicTime) {
        var next = state.withLock { $0 }
        if let last = next.lastLook, now - last.time < Self.interval { return }
        if !configuration.cluster.membersFile.isEmpty { readList(&next) }
        let policy = policy
        if configuration.storage.reclaimsSpace, let last = next.lastLook {
            let verdict = policy.verdict(
                growth: policy.size.inUse - last.inUse, in: now - last.time,
                diskFree: Int64(clamping: SystemDisk().freeBytes(at: folder) ?? .max))
            if verdict == .diskFull, next.verdict != verdict, !isReclaiming.load(ordering: .relaxed) {
                logger.warning(
                    "space is not reclaimed, because the disk has no room for a copy of the database",
                    metadata: ["path": "\(folder)"])
            }
            next.verdict = verdict
        }
        next.lastLook = (now, policy.size.inUse)
        state.withLock { [next] in $0 = next }
    }

    private func readList(_ state: inout State) {
        let read = Result { () throws(InitialCluster.Problem) in
            try InitialCluster(file: configuration.cluster.membersFile)
        }
        if read != state.lastRead, case .failure(let problem) = read {
            logger.warning("the members stay as they are", metadata: ["error": "\(problem)"])
        }
        state.listed = read == state.lastRead ? try? read.get() : nil
        state.lastRead = read
    }

    /// This member's answer.
    func report(for question: PeerReport.Question, _ membership: Membership, isConfirmed: Bool) -> PeerReport
    {
        let cluster = membership.clusterID
        let view = Arrival.View(
            clusterID: cluster, members: membership.members, isConfirmed: isConfirmed, charter: charter)
        let isRemoved = membership.removedIDs.contains {
            question == .removal(of: LogMetadata(memberID: $0, clusterID: cluster))
        }
        return PeerReport(
            answer: .running(view), hasRemovedAsker: isRemoved, hasRoom: policy.hasRoom,
            isReclaiming: isReclaiming.load(ordering: .relaxed), listChecksum: listed?.checksum,
            departure: departure.load(ordering: .sequentiallyConsistent),
            reached: links.status.standing.healing == nil ? Set(links.engine.activePeers.keys) : [])
    }
}

extension InitialCluster {
    /// Members compare their lists by it.
    var checksum: String {
        let bytes = Array(text.utf8)
        // The span does not outlive the bytes.
        return String(unsafe crc32c(0, bytes.span.bytes), radix: 16)
    }
}
