import EtcdAPI
import Glibc
import MVCC
import MemberCore
import Net
import Raft
import Replication
import Services
import Store
import SwiftProtobuf
import Synchronization
import Wire

/// Makes the requests of the member itself: publishes its name and client URLs, sets the version of the
/// cluster, raises the alarm when its database is over the quota, compacts automatically, and turns
/// authentication on for --root-password-file.
///
/// It takes its request ids and answers like an event loop, under the last loop number. One request is in
/// flight at a time. A request without an answer is repeated after the request timeout.
struct HousekeeperThread {
    private enum Work: Equatable {
        case publish
        case origin
        case clusterVersion
        case alarm
        case authentication
        case compaction
    }

    private let member: Identity
    private let store: MemberStore
    private let links: MemberLinks
    private let findings: PeerFindings
    private let upkeep: Upkeep
    /// Nil once authentication has been seen to be on.
    private var rootPassword: RootPassword?
    private var authenticationDue = MonotonicTime.now()
    private var ids: RequestIDs
    private var compactor: AutoCompactor
    private var steering = VersionSteering()
    private var underWay: (id: UInt64, work: Work, deadline: MonotonicTime)?
    private var isPublished = false
    private var awaitsPromotion: Bool
    private var isStopping = false

    /// What the member tells the cluster about itself.
    struct Identity: Sendable {
        var id: MemberID
        var name: String
        var clientURLs: [String]
        /// 5 s and two election timeouts.
        var requestTimeout: Duration
        /// Nil: no limit.
        var quotaBytes: Int?
        /// Whoever replaces members one by one takes the next one away when this one is ready. So a member
        /// that returns as a learner is ready only once it votes.
        var waitsForPromotion = false
    }

    private static let lookInterval: Duration = .milliseconds(500)
    private static let shortestRest: Duration = .milliseconds(20)
    /// The interval before the member is published: until then its clients wait.
    private static let eagerInterval: Duration = .milliseconds(5)

    init(
        member: Identity, store: MemberStore, links: MemberLinks, compaction: AutoCompactor.Mode,
        findings: PeerFindings, upkeep: Upkeep, rootPassword: RootPassword?
    ) {
        self.member = member
        awaitsPromotion = member.waitsForPromotion
        self.store = store
        self.links = links
        self.findings = findings
        self.upkeep = upkeep
        self.rootPassword = rootPassword
        ids = links.boot.ids(loop: Switchboard.housekeeper)
        compactor = AutoCompactor(mode: compaction, now: MonotonicTime.now())
    }

    /// Whether clients may be served: the cluster knows this member, and asks for passwords if it has to.
    private var isReady: Bool { isPublished && rootPassword == nil && !awaitsPromotion }

    /// Runs until told to stop; calls `published` once, when the member is ready.
    mutating func run(published: () -> Void) {
        var batch: [LoopInput] = []
        while !isStopping {
            startWork(at: MonotonicTime.now())
            upkeep.look(at: MonotonicTime.now())
            store.keyspace.needed.setSpaceShort(links.sizes.current.inUse >= bytesMax / 4 * 3)
            // An answer ends this wait.
            let rest = Self.rest(until: compactor.next, at: MonotonicTime.now())
            links.switchboard.housekeeperBell.wait(timeout: isReady ? rest : Self.eagerInterval)
            links.switchboard.housekeeper.drain(into: &batch)
            let wasReady = isReady
            for input in batch { take(input) }
            batch.removeAll(keepingCapacity: true)
            if isPublished, store.auth.isEnabled { rootPassword = nil }
            if isPublished, store.membership.localRole != .comingVoter { awaitsPromotion = false }
            if isReady, !wasReady { published() }
        }
    }

    /// How long the thread sleeps if no answer arrives. A compactor with a short retention takes samples
    /// often, and has to be asked in time; when that was missed, the wait is short.
    static func rest(until next: MonotonicTime?, at now: MonotonicTime) -> Duration {
        guard let next else { return lookInterval }
        return min(lookInterval, max(shortestRest, next - now))
    }

    private mutating func startWork(at now: MonotonicTime) {
        if let current = underWay {
            if now < current.deadline { return }
            finish(current.work, succeeded: false)
        }
        let engine = links.status.engineStatus
        guard engine.leader != nil, findings.isChecked.load(ordering: .acquiring) else { return }
        let isLeader = engine.leader == member.id
        if !isPublished {
            // Until it has applied its own addition, a member cannot tell which form the others can apply.
            guard store.membership.member(member.id) != nil else { return }
            // Clients are served after this, which they must not be by a member that is healing.
            guard links.status.standing.healing == nil, findings.uncompared.withLock({ $0 == nil }) else {
                return
            }
            let attributes = Announcement.attributes(
                member.id, name: member.name, clientURLs: member.clientURLs)
            return announce(.publish, attributes, at: now)
        }
        switch nextVersionStep(isLeader: isLeader) {
        case .set(let version): return announce(.clusterVersion, .clusterVersion(version), at: now)
        case .endDowngrade: return propose(.clusterVersion, .downgradeInfoSet, [], at: now)
        case nil: break
        }
        if let rootPassword, now >= authenticationDue {
            let peers = Compatibility(store.membership, programs: links.engine.peerPrograms)
            let (kind, request) = rootPassword.request(beside: peers)
            return propose(.authentication, kind, request, at: now)
        }
        if let origin = findings.originToAnnounce.withLock({ $0.take() }) {
            let attributes = Announcement.attributes(
                member.id, name: member.name, clientURLs: member.clientURLs, origin: origin)
            return announce(.origin, attributes, at: now)
        }
        if isAlarmDue {
            return propose(.alarm, .alarm, AlarmRecord(member: member.id, kind: .noSpace).activation, at: now)
        }
        let revision = store.keyspace.currentRevision
        if let target = compactor.due(at: now, revision: revision, isLeader: isLeader) {
            let request = CompactionRequest.with { $0.revision = target }.encoded
            propose(.compaction, .compaction, request, at: now)
        }
    }

    private mutating func nextVersionStep(isLeader: Bool) -> VersionSteering.Step? {
        let (membership, programs) = (store.membership, links.engine.peerPrograms)
        let others = membership.members.filter { $0.id != member.id }.map { programs[$0.id] ?? nil }
        let own = membership.servedVersion
        // A member that is alone does not wait for the poll.
        let poll = others.isEmpty ? .told(own...own) : findings.versions.withLock { $0 }
        return steering.next(membership, poll: isLeader ? poll : .unasked, programs: others)
    }

    /// A member checks its quota before it proposes a write. This finds what other members have proposed.
    private var isAlarmDue: Bool {
        guard store.alarms.hasGrown, !store.alarms.isActive(.noSpace) else { return false }
        return links.sizes.current.inUse >= bytesMax
    }

    private var bytesMax: Int64 { min(Int64(member.quotaBytes ?? .max), links.sizes.current.capacity) }

    private mutating func announce(_ work: Work, _ announcement: Announcement, at now: MonotonicTime) {
        let id = ids.draw()
        let isBare = Compatibility(store.membership, programs: links.engine.peerPrograms).mayHaveEtcd3_4
        submit(work, id, announcement.entry(id: id, by: store.auth.ownIdentity, isBare: isBare), at: now)
    }

    private mutating func propose(
        _ work: Work, _ kind: InternalRaftRequest.Kind, _ request: [UInt8], at now: MonotonicTime
    ) {
        let id = ids.draw()
        var data: [UInt8] = []
        let asker = work == .authentication ? AuthIdentity() : store.auth.ownIdentity
        // The span does not outlive `request`.
        unsafe data.appendInternalRaftRequest(
            kind, request.span.bytes, id: id, username: asker.user, authRevision: asker.revision)
        submit(work, id, data, at: now)
    }

    private mutating func submit(_ work: Work, _ id: UInt64, _ data: [UInt8], at now: MonotonicTime) {
        underWay = (id, work, now + member.requestTimeout)
        links.switchboard.deliver(
            .proposals([ProposedEntry(tag: id, data: data)]), to: links.switchboard.replica)
    }

    private mutating func take(_ input: LoopInput) {
        switch input {
        case .applied(let batch):
            for reply in batch.replies where reply.id == underWay?.id {
                if let work = underWay?.work { finish(work, succeeded: reply.outcome.isSuccess) }
            }
        case .answered(.dropped(let ids, _)):
            if let current = underWay, ids.contains(current.id) { finish(current.work, succeeded: false) }
        case .restored:
            // 1. A member that joins publishes itself while its snapshot is on the way.
            // 2. The snapshot contains the effect of that entry: no answer comes, and its clients would wait.
            if let current = underWay { finish(current.work, succeeded: false) }
        case .drain: isStopping = true
        case .answered, .serve: break
        }
    }

    private mutating func finish(_ work: Work, succeeded: Bool) {
        underWay = nil
        switch work {
        case .publish: isPublished = succeeded
        case .origin, .clusterVersion, .alarm: break
        case .authentication:
            rootPassword?.finished(succeeded: succeeded)
            if !succeeded { authenticationDue = .now() + Self.lookInterval }
        case .compaction: compactor.finished(at: MonotonicTime.now(), succeeded: succeeded)
        }
    }
}

extension Outcome {
    /// A compaction at a revision that is compacted already counts as done.
    fileprivate var isSuccess: Bool {
        if case .failure(let error) = self { return error == .compacted }
        return true
    }
}
