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
        var list: MemberList?
        var verdict = ReclaimPolicy.Verdict.keep
    }

    /// Set from before this member asks whether another one reclaims, until it has given up or is done.
    let isReclaiming = Atomic(false)
    let departure = Mutex(PeerReport.Departure.staying)
    private let configuration: ServerConfiguration
    private let folder: String
    private let proof: BootstrapProof?
    private let links: MemberLinks
    private let logger: Logger
    private let state = Mutex(State())

    /// The time between two looks at the disk, and between two questions to the other members.
    static let interval = Duration.milliseconds(500)

    /// `folder` is that of the database.
    init(
        _ configuration: ServerConfiguration, folder: String, proof: BootstrapProof?, links: MemberLinks,
        logger: Logger
    ) {
        (self.configuration, self.folder, self.proof) = (configuration, folder, proof)
        (self.links, self.logger) = (links, logger)
        if configuration.cluster.membersFile.isEmpty {
            state.withLock { $0.list = MemberList(configuration) }
        }
    }

    /// With --members-file it is nil unless the last two looks have found the same list, which a file that is
    /// being written has not.
    var list: MemberList? { state.withLock { $0.list } }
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
        state.list = read == state.lastRead ? (try? read.get()).map(MemberList.init(file:)) : nil
        state.lastRead = read
    }

    /// What this member tells of itself.
    func report(for question: PeerReport.Question, _ membership: Membership) -> PeerReport.Running {
        let cluster = membership.clusterID
        var report = PeerReport.Running(clusterID: cluster, members: membership.members)
        report.hasRemovedAsker = membership.removedIDs.contains {
            question == .removal(of: LogMetadata(memberID: $0, clusterID: cluster))
        }
        (report.proof, report.forcedRemovals) = (proof, membership.forcedRemovals)
        (report.hasRoom, report.listChecksum) = (policy.hasRoom, list?.checksum)
        report.isReclaiming = isReclaiming.load(ordering: .relaxed)
        report.departure = departure.withLock { $0 }
        report.reached = links.status.standing.healing == nil ? Set(links.engine.activePeers.keys) : []
        return report
    }
}

extension MemberList {
    /// The initial cluster, into which --members-file has been read if there is one.
    init(_ configuration: ServerConfiguration) {
        let listed = try? InitialCluster.parse(configuration.cluster.initialCluster)
        self = listed.map(MemberList.init(file:)) ?? MemberList(peers: [], checksum: nil)
        if configuration.cluster.membersFile.isEmpty { checksum = nil }
    }

    fileprivate init(file: InitialCluster) {
        let bytes = Array(file.text.utf8)
        // The span does not outlive the bytes.
        let checksum = unsafe crc32c(0, bytes.span.bytes)
        self.init(
            peers: file.members.map { NamedPeer(name: $0.name, urls: $0.peerURLs.map(\.description)) },
            checksum: String(checksum, radix: 16))
    }
}
