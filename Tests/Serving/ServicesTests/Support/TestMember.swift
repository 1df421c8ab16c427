import Backend
import EtcdAPI
import FoundationEssentials
import Glibc
import MVCC
import Net
import Raft
import Replication
import Store
import SwiftProtobuf
import Synchronization
import TestSupport
import Wire

@testable import HTTP
@testable import Services

/// One member without threads and sockets: the services of one loop, a real state machine on a database
/// of its own, and a client that speaks HTTP/2 to them. Time moves when a test says so.
final class TestMember: SessionHost {
    static let id = MemberID(0x8e9e_05c5_2164_694d)
    static let rawID = id.rawValue
    static let clusterID: UInt64 = 0xcdf8_1818_e327_66

    let engine = LocalEngine()
    let services: LoopServices
    let keyspace: Keyspace
    let lessor: Lessor
    let membership: Membership
    let alarms: Alarms
    let auth: AuthStore
    let metrics = CallMetrics(loops: 1)
    let client = WireClient()
    private let machine: StateMachine
    private let clock: Mutex<MonotonicTime>.Box
    private let scratch = Scratch()
    private var session: HTTP2ServerSession?
    private var index: UInt64 = 0
    var nextStream: UInt32 = 1
    /// Proposals stay where they are while true.
    var isStalled = false
    /// How long an apply takes, and how long a call is worked on each time it looks at the clock.
    var applyTime = Duration.zero
    /// For so long the machine has been suspended.
    let suspension = Mutex<Duration>.Box(.zero)
    private let workTime = Mutex<Duration>.Box(.zero)
    /// The stages of the calls that have ended.
    private let ended = Mutex<[[CallStage]]>.Box([])
    /// The bytes of entries after which further ones wait for a second; nil if none waits.
    let portion = Mutex<Int?>.Box(nil)
    /// Work with passwords waits while true.
    var holdsPasswords = false

    /// `role`: any but `learner`, which serves next to nothing.
    init(
        window: UInt32 = 0x7000_0000, role: LocalRole = .voter, spool: (any SpoolSpace)? = nil,
        _ change: (inout ServicesLimits) -> Void = { _ in }
    ) throws {
        // Members are never freed, and the address space has room for only 128 maps of the usual size.
        var options = Environment.Options()
        options.mapSize = 1 << 30
        keyspace = try Keyspace(environment: Environment(path: scratch.database, options: options))
        let boot = RequestIDs.Boot(member: TestMember.id, microseconds: 1)
        let store = try MemberStore(
            keyspace, StoredState(), localID: TestMember.id, clusterID: TestMember.clusterID, minimumTTL: 2,
            tokens: .simple(SimpleTokens(timeToLive: .seconds(300))))
        (lessor, membership, alarms, auth) = (store.lessor, store.membership, store.alarms, store.auth)
        machine = StateMachine(store, StoredState(), boot: boot)
        let clock = Mutex<MonotonicTime>.Box(MonotonicTime(nanoseconds: 1_000_000_000_000))
        self.clock = clock
        var limits = ServicesLimits()
        limits.bcryptCost = 4
        change(&limits)
        var context = ServicesContext(
            member: TestMember.id, clusterID: TestMember.clusterID, limits: limits,
            engine: engine, keyspace: keyspace, lessor: lessor, membership: membership, alarms: alarms,
            auth: auth, metrics: metrics, boot: boot,
            clock: { [workTime] in
                let step = workTime.value.withLock { $0 }
                return clock.value.withLock { time in
                    time = time + step
                    return time
                }
            })
        context.bootClock = { [suspension] in
            clock.value.withLock { .nanoseconds($0.nanoseconds) } + suspension.value.withLock { $0 }
        }
        context.spoolSpace = spool
        context.proposed = { [portion] _ in
            portion.value.withLock { $0 }.map { (.seconds(1), $0) } ?? (.zero, 0)
        }
        context.trace = { [ended] report in ended.value.withLock { $0.append(report.stages) } }
        services = LoopServices(context: context, index: 0, reader: keyspace.makeReader())
        try bootstrap(role)
        let configuration = HTTPConfiguration(
            routes: GRPCRoutes(LoopServices.paths), metadataKeys: LoopServices.metadataKeys)
        session = HTTP2ServerSession(
            configuration: configuration,
            application: services, host: self)
        feed(WireClient.hello(window: window))
        run()
    }

    private func bootstrap(_ role: LocalRole) throws {
        var local = ClusterMember(id: TestMember.id, peerURLs: ["http://127.0.0.1:2380"])
        local.name = "default"
        local.isLearner = role != .voter
        local.becomesVoter = role == .comingVoter
        local.clientURLs = ["http://127.0.0.1:2379"]
        engine.proposeConfigurationChange(0, .add(local))
        engine.state.withLock {
            $0.status.leader = TestMember.id
            $0.status.term = Term(2)
        }
        applyProposals()
        lessor.promote(extending: .seconds(1), at: leaseNow)
    }

    // Time.

    /// Where the time of the last call went.
    var lastStages: [CallStage] { ended.value.withLock { $0.last ?? [] } }

    /// Each look at the clock of the services finds it advanced by this.
    func setWorkTime(_ time: Duration) { workTime.value.withLock { $0 = time } }

    var now: MonotonicTime { clock.value.withLock { $0 } }
    var leaseNow: Duration { .nanoseconds(now.nanoseconds) }

    /// Moves the clock in steps of the server's tick, and lets everything happen.
    func advance(_ duration: Duration) {
        let end = now + duration
        while now < end {
            let next = min(end, now + .milliseconds(50))
            clock.value.withLock { $0 = next }
            services.tick(now: next)
            session?.tick()
            run()
        }
    }

    /// Moves the clock while nothing runs, as when the process is stopped.
    func freeze(for duration: Duration) { clock.value.withLock { $0 = $0 + duration } }

    /// What the quota gate sees.
    func setDatabaseBytes(inUse: Int64) { engine.state.withLock { $0.size.inUse = inUse } }

    func setLeader(_ leader: MemberID?) { engine.state.withLock { $0.status.leader = leader } }

    /// The members that raised NOSPACE.
    var fullMembers: [UInt64] { alarms.list(.noSpace).map(\.member.rawValue) }

    /// Read points asked for and not taken yet, retries included.
    private(set) var askedReads = 0

    /// Drops the proposals that wait, each for its reason.
    func dropProposals(_ reasons: [Refusal.Reason]) {
        for (proposal, reason) in zip(engine.take(\.entries), reasons) {
            services.dropped([proposal.id], reason)
        }
        run()
    }

    /// Lets the worker end the one operation it was given.
    func perform(_ body: (MaintenanceOperation) -> MaintenanceResult) {
        for (id, operation) in engine.take(\.operations) { services.handle(.performed(id, body(operation))) }
        run()
    }

    /// Applies the entry by which the leader sets the cluster version.
    func setClusterVersion(_ version: String) {
        var request: [UInt8] = []
        request.appendField(1, version)
        var entry: [UInt8] = []
        unsafe entry.appendInternalRaftRequest(.clusterVersionSet, request.span.bytes, id: 1)
        engine.propose(1, entry)
        run()
    }

    /// Several unary calls that arrive in one pass.
    func sendTogether(_ method: EtcdAPI.Method, _ requests: [[UInt8]]) -> [UInt32] {
        let streams = requests.map { request in
            let stream = open(method)
            feed(WireClient.message(stream, request, end: true))
            return stream
        }
        run()
        return streams
    }

    var watcherCount: Int { services.watches.watchers.hub.count }

    // The member's machinery.

    /// Runs passes until nothing moves any more.
    func run() {
        for _ in 0..<10_000 {
            let hasMore = services.endOfPass()
            var moved = isStalled ? dropReads() : step()
            moved = flush() || moved
            if !hasMore && !moved { return }
        }
        preconditionFailure("it never ends")
    }

    private func step() -> Bool {
        var moved = applyProposals()
        let tokens = engine.take(\.tokens)
        askedReads += tokens.count
        if !tokens.isEmpty {
            services.readable(tokens)
            moved = true
        }
        if !holdsPasswords { moved = doPasswords() || moved }
        return judgeChanges() || moved
    }

    /// The leader's part in a change of the membership, while this member leads.
    private func judgeChanges() -> Bool {
        if engine.status.leader != TestMember.id { return false }
        let asked = engine.take(\.asked)
        for (id, request) in asked { services.leaderAnswered(id, answer(request)) }
        return !asked.isEmpty
    }

    private func answer(_ request: LeaderQuery) -> LeaderAnswer {
        func guardian(_ rules: MembershipRules) -> MembershipGuard {
            MembershipGuard(
                members: membership.members, local: TestMember.id, rules: rules, active: engine.activePeers,
                now: now)
        }
        switch request {
        case .change(let request, _):
            switch guardian(request.rules).judge(request.change) {
            case .refuse(let status): return .failed(.refused(status))
            case .propose(let change, let note):
                engine.proposeConfigurationChange(request.id, change)
                return .proposed(note: note)
            }
        case .promote(let id, _):
            let rules = MembershipRules(isStrict: true, learnersMax: 1)
            if let refusal = guardian(rules).refusalOfPromoting(id, progress: engine.progress) {
                return .failed(refusal)
            }
            return .members(membership.members)
        case .keepAlive, .timeToLive: preconditionFailure("a primary asks nobody about leases")
        }
    }

    private func doPasswords() -> Bool {
        let passwords = engine.take(\.passwords)
        for (id, work) in passwords { services.handle(.worked(id, work.perform())) }
        return !passwords.isEmpty
    }

    /// Lets the worker do what waits for it.
    func workPasswords() {
        _ = doPasswords()
        run()
    }

    func setApplied(_ index: UInt64) { engine.state.withLock { $0.status.applied = LogIndex(index) } }

    /// A stalled member answers no read; what was asked is counted.
    private func dropReads() -> Bool {
        let tokens = engine.take(\.tokens)
        askedReads += tokens.count
        services.readsDropped(tokens)
        return !tokens.isEmpty
    }

    @discardableResult private func applyProposals() -> Bool {
        let proposals = engine.take(\.entries)
        guard !proposals.isEmpty else { return false }
        let before = keyspace.currentRevision
        var results = ApplyResults()
        let entries = proposals.map { proposal in
            index += 1
            return Entry(
                id: EntryID(term: Term(2), index: LogIndex(index)), kind: proposal.kind, data: proposal.data)
        }
        do { try machine.apply(entries, at: leaseNow, into: &results) } catch {
            preconditionFailure("apply: \(error)")
        }
        engine.state.withLock {
            $0.status.committed = LogIndex(index)
            $0.status.applied = LogIndex(index)
        }
        for place in results.replies.indices { results.replies[place].committed = now.nanoseconds }
        clock.value.withLock { $0 = $0 + applyTime }
        services.replies(results.replies, applied: now)
        if keyspace.currentRevision > before { services.visible(keyspace.currentRevision) }
        return true
    }

    func feed(_ bytes: [UInt8]) { unsafe bytes.withUnsafeBytes { unsafe session?.receive($0) } }

    func flush() -> Bool {
        var moved = false
        while true {
            var count = 0
            let bytes = unsafe [UInt8](unsafeUninitializedCapacity: 256 * 1024) { buffer, initialized in
                count = unsafe session?.produce(into: UnsafeMutableRawBufferPointer(buffer)) ?? 0
                initialized = count
            }
            if count == 0 { return moved }
            moved = true
            client.receive(bytes)
        }
    }

    // SessionHost.

    let peerDescription = "127.0.0.1:1"
    func requestFlush() {}
    func wake(at time: MonotonicTime) {}
    func closeWhenFlushed() {}
    func close() {}
    func pauseReading() {}
    func resumeReading() {}
}

extension Mutex where Value: Sendable {
    /// A mutex that can be handed around.
    final class Box: Sendable {
        let value: Mutex<Value>
        init(_ value: Value) { self.value = Mutex(value) }
    }
}
