import EtcdAPI
import HTTP
import MVCC
import Net
import Raft
import Replication
import Scheduling
import Store
import Wire

/// Routes the calls of one event loop, and the answers of the `Engine`, to the service that they belong to.
///
/// A call is decoded, checked and answered on the event loop that received it. The services do not know this
/// type. They share a `Responder` for their answers, and `EngineRequests` for what needs another thread.
///
/// Entry points besides the calls themselves are listed at `Engine`.
package final class LoopServices: GRPCApplication {
    /// The paths for `GRPCRoutes`. The index of a path is the raw value of its method.
    package static var paths: [String] { Method.paths }

    /// The metadata that the services read, for `HTTPConfiguration.metadataKeys`.
    package static var metadataKeys: [StaticString] {
        ["hasleader", "client-api-version", "token", "authorization", "grpcgateway-accept"]
    }

    private static let publishInterval: Duration = .seconds(1)
    /// The largest request that this thread puts into the plain form, which copies it once for each level.
    private static let rewrittenBytesMax = 16 * 1024

    let context: ServicesContext
    let index: Int
    private let access: Access
    let responder: Responder
    let requests: EngineRequests

    let kv: KVService
    let watches: WatchService
    let leases: LeaseService
    /// Only loop 0 searches for expired leases.
    let expiry: LeaseExpiry?
    let cluster: ClusterService
    let maintenance: MaintenanceService
    let auth: AuthService
    let concurrency: ConcurrencyService
    let health: HealthService
    private let usage: UsageService

    private var unary: UnaryHandlers?
    private var publishDue: MonotonicTime
    private var isStopping = false
    /// As of the last tick.
    private var knownFault: Health.Fault?
    /// Nil while this member can serve.
    var detour: Detour?

    /// `index` is the number of the event loop. `reader` must belong to its thread.
    package init(context: ServicesContext, index: Int, reader: KeyspaceReader) {
        self.context = context
        self.index = index
        access = Access(context)
        responder = Responder(context)
        requests = EngineRequests(context, responder, access, loop: index)
        kv = KVService(context, responder, requests, access, reader)
        watches = WatchService(
            context, responder, requests, access,
            hub: WatchHub(reader: reader, number: index, limits: context.limits.serving))
        leases = LeaseService(context, responder, requests, access)
        expiry = index == 0 ? LeaseExpiry(context, responder, requests, leases) : nil
        cluster = ClusterService(context, responder, requests)
        maintenance = MaintenanceService(context, responder, requests)
        auth = AuthService(context, responder, requests, access)
        concurrency = ConcurrencyService(context, responder, requests, access, kv, watches, leases)
        health = HealthService(responder, context.engine)
        usage = UsageService(
            context: context, responder: responder, requests: requests, access: access,
            maintenance: maintenance)
        publishDue = requests.now + Self.publishInterval
        knownFault = context.engine.status.health.fault
        unary = UnaryHandlers(services: self)
    }

    package var probe: HealthProbe { HealthProbe(requests: requests, reader: kv.reader) }
    package var watchHub: WatchHub { watches.watchers.hub }
    /// The calls that wait for the database's disk, by the addresses of their clients.
    package var diskWaits: [(peer: String, wait: DiskWait)] { kv.readsAtDisk.map { ($0.call.peer, $0.disk) } }
    package var clients: ClientLedger? { responder.clients }

    /// Sets how the event loop is made to run another pass, for tasks that can go on after `endOfPass`.
    package func onMoreWork(_ wake: @escaping () -> Void) { requests.scheduler.wake = wake }

    // Calls.

    /// A fault is noticed at a tick, but its end at once.
    var fault: Health.Fault? { knownFault == nil ? nil : context.engine.status.health.fault }
    package var takesNewClients: Bool { fault != .healing && fault != .mistakenBootstrap }

    package func opened(_ call: GRPCCall) {
        guard let method = call.route.flatMap(Method.init(rawValue:)) else {
            return call.finish(call.unknownMethodStatus)
        }
        open(call, method)
    }

    private func open(_ call: GRPCCall, _ method: Method) {
        responder.counters.started[method.rawValue] += 1
        call.account?.countCall()
        let version = call.metadata("client-api-version")
        guard responder.counters.clients.count(version, isStream: method.isStream) else {
            return responder.finish(call, method, .invalidClientVersion)
        }
        if isStopping { return responder.finish(call, method, .serverStopped) }
        if let refusal = refusal(of: call, method) { return responder.finish(call, method, refusal) }
        if !method.isForLearners, context.membership.localRole == .learner {
            return responder.finish(call, method, .notSupportedForLearner)
        }
        let requiresLeader = Self.requiresLeader(call)
        if requiresLeader, context.engine.status.leader == nil {
            return responder.finish(call, method, .noLeader)
        }
        switch method {
        case .watch: call.handler = WatchStream(watches, call, requiresLeader: requiresLeader)
        case .leaseKeepAlive: call.handler = KeepAliveStream(leases, call, requiresLeader: requiresLeader)
        default: call.handler = unary?.awaiting[method.rawValue]
        }
    }

    /// What a call is told while the member has a fault.
    private func refusal(of call: GRPCCall, _ method: Method) -> GRPCStatus? {
        guard let fault else { return nil }
        switch fault {
        // It waits in the detour.
        case .healing where call.isInner && method.mayBeSentOn: return nil
        // Even the list of members would lead a client astray.
        case .healing, .mistakenBootstrap: return call.movesOn ? .sentOn : GRPCStatus(fault)
        // The operator needs these calls to save the member's data and to replace it.
        case .lostDirectory, .diverged:
            let isOfOperator =
                method.service == .cluster || method.service == .maintenance || method == .authenticate
            return isOfOperator ? nil : GRPCStatus(fault)
        }
    }

    /// Whether the call has the metadata `hasleader: true`.
    static func requiresLeader(_ call: GRPCCall) -> Bool {
        guard let value = call.metadata("hasleader") else { return false }
        return value == [UInt8]("true".utf8)
    }

    /// Handles the request message of a unary or server-streaming call.
    func received(_ call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan) {
        responder.countReceived(method, size: bytes.byteCount)
        call.handler = unary?.answering[method.rawValue]
        call.mayTakeEffect = method.outlastsCall
        if context.audit != nil { responder.beginAudit(call, method, bytes, access) }
        guard let schema = RequestSchema(method) else { return accept(call, method, bytes) }
        if schema.hasManyFields(bytes, beyond: context.limits.serving.requestFieldsMax) {
            return checkElsewhere(call, method, bytes, schema)
        }
        let isPlain: Bool
        do { isPlain = try schema.isPlain(bytes) } catch {
            return responder.finish(call, method, GRPCStatus(error))
        }
        if isPlain { return accept(call, method, bytes) }
        if bytes.byteCount > Self.rewrittenBytesMax { return checkElsewhere(call, method, bytes, schema) }
        guard let plain = schema.plainForm(of: bytes) else {
            return responder.finish(call, method, .malformedRequest)
        }
        // The span does not outlive `plain`.
        unsafe accept(call, method, plain.span.bytes)
    }

    private func checkElsewhere(
        _ call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan, _ schema: RequestSchema
    ) {
        let request = bytes.copied()
        let operationsMax = method == .txn ? context.limits.txnOperationsMax : nil
        requests.offload(for: call, method, holding: request.count) {
            RequestForm(request, schema, operationsMax: operationsMax)
        } then: { [unowned self] form in
            switch form {
            // The span does not outlive `plain`.
            case .plain(let plain): unsafe accept(call, method, plain.span.bytes)
            case .refused(let status): responder.finish(call, method, status)
            }
        }
    }

    package func offload<Value: Sendable>(
        for call: GRPCCall, holding bytes: Int, refused: ((GRPCStatus) -> Void)?,
        _ work: @escaping @Sendable () -> Value, then: @escaping (Value) -> Void
    ) {
        guard let method = call.route.flatMap(Method.init(rawValue:)) else { return }
        requests.offload(for: call, method, holding: bytes, refused: refused, work, then: then)
    }

    /// Takes a request whose bytes every member reads alike.
    func accept(_ call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan) {
        if detour != nil, holdsInDetour(call, method, bytes) { return }
        let mayBeBehind =
            context.membership.expectsEtcd && requests.wouldScreenOut(call, method, bytes)
            || context.auth.isEnabled && access.needsReadPoint(call, method)
        guard mayBeBehind else { return admit(call, method, bytes) }
        requests.reads.gather(.admission(ParkedCall(call, method, bytes, before: .admit)))
    }

    /// Goes on with a call whose wait is over.
    func resume(_ parked: ParkedCall) {
        // The span does not outlive `parked`.
        let bytes = unsafe parked.request.span.bytes
        let (call, method) = (parked.call, parked.method)
        guard call.isOpen else { return }
        if let refusal = refusal(of: call, method) { return refuse(parked, refusal) }
        call.releaseRequest()
        switch parked.next {
        case .accept: accept(call, method, bytes)
        case .admit: admit(call, method, bytes)
        case .start: start(call, method, bytes)
        }
    }

    func refuse(_ parked: ParkedCall, _ status: GRPCStatus) {
        parked.call.releaseRequest()
        responder.finish(parked.call, parked.method, status)
    }

    /// Dispatches a call if its user may make it. This member has applied the entry of its token.
    private func admit(_ call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan) {
        if context.auth.isEnabled, let refusal = access.refusal(of: call, method, bytes) {
            return responder.finish(call, method, refusal)
        }
        dispatch(call, method, bytes)
    }

    /// Starts a call, once there is room for its answer.
    private func dispatch(_ call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan) {
        let limits = requests.scheduler.limits
        switch method {
        // These ask for room when they know what they need.
        case .put, .deleteRange, .txn, .lock, .campaign, .leader, .observe, .snapshot:
            start(call, method, bytes)
        case .range, .rangeStream:
            let room = limits.readAnswerBytes
            if call.admitsAnswer(bytes: room) { return start(call, method, bytes) }
            let parked = ParkedCall(call, method, bytes, before: .start)
            requests.awaitRoom(for: call, method, bytes: room, holding: bytes.byteCount) {
                self.resume(parked)
            }
        case .leaseTimeToLive, .leaseLeases, .userGet, .userList, .roleGet, .roleList, .clients, .prefixes:
            start(call, method, bytes, reserving: limits.readAnswerBytes, of: .answers)
        // The answer has the members of the cluster.
        case .memberAdd, .memberRemove, .memberUpdate, .memberList, .memberPromote:
            start(call, method, bytes, reserving: 4 * limits.shortAnswerBytes, of: .shortAnswers)
        default: start(call, method, bytes, reserving: limits.shortAnswerBytes, of: .shortAnswers)
        }
    }

    private func start(
        _ call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan, reserving room: Int,
        of resource: Resource
    ) {
        guard call.share.admits(room, of: resource) else {
            let parked = ParkedCall(call, method, bytes, before: .start)
            return requests.reserveAnswer(
                for: call, method, bytes: room, of: resource, holding: bytes.byteCount
            ) { self.resume(parked) }
        }
        call.reserveAnswer(bytes: room, of: resource)
        start(call, method, bytes)
    }

    private func start(_ call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan) {
        call.times.taken = max(call.passBegan, responder.lastCall.ended)
        switch method {
        case .put: kv.put(call, bytes)
        case .range: kv.range(call, bytes)
        case .txn: kv.txn(call, bytes)
        case .deleteRange: kv.deleteRange(call, bytes)
        case .rangeStream: kv.rangeStream(call, bytes)
        case .compact: kv.compact(call, bytes)
        case .leaseGrant: leases.leaseGrant(call, bytes)
        case .leaseRevoke: leases.leaseRevoke(call, bytes)
        case .leaseTimeToLive: leases.leaseTimeToLive(call, bytes)
        case .leaseLeases: leases.leaseLeases(call)
        case .memberAdd, .memberRemove, .memberUpdate, .memberList, .memberPromote:
            cluster.dispatch(call, method, bytes)
        case .alarm: maintenance.alarm(call, bytes)
        case .status: maintenance.respondStatus(call)
        case .defragment: maintenance.perform(.defragment, for: call, method)
        case .hash: maintenance.catchUp(.hash, for: call, method)
        case .hashKV: maintenance.hashKV(call, bytes)
        case .snapshot: maintenance.catchUp(.snapshot, for: call, method)
        case .moveLeader: maintenance.moveLeader(call, bytes)
        case .downgrade: maintenance.downgrade(call, bytes)
        case .lock, .unlock, .campaign, .proclaim, .leader, .observe, .resign:
            concurrency.dispatch(call, method, bytes)
        case .healthCheck, .healthWatch, .healthList: health.dispatch(call, method, bytes)
        case .clients:
            // The answer is made in this step, and must not report its own room.
            call.reserveAnswer(bytes: 0)
            publishCounters()
            usage.clients(call, bytes)
        case .prefixes: usage.prefixes(call, bytes)
        case .watch, .leaseKeepAlive: fatalError("\(method) has its own handler")
        case .authEnable, .authDisable, .authStatus, .authenticate, .userAdd, .userGet, .userList,
            .userDelete, .userChangePassword, .userGrantRole, .userRevokeRole, .roleAdd, .roleGet, .roleList,
            .roleDelete, .roleGrantPermission, .roleRevokePermission:
            auth.dispatch(call, method, bytes)
        }
    }

    /// Takes a call with one request that the client or its deadline has ended.
    func cancelled(_ call: GRPCCall, _ method: Method) {
        if method == .healthWatch { health.forget(call) }
        responder.cancelled(call, method)
    }

    package func sent(_ call: GRPCCall) { responder.sent(call) }

    // Metrics.

    package func publishCountersIfDue() {
        let isScraped = responder.counters.scrape != context.metrics.lastScrape
        if isScraped || requests.now >= publishDue { publishCounters() }
    }

    private func publishCounters() {
        publishDue = requests.now + Self.publishInterval
        responder.counters.scrape = context.metrics.lastScrape
        responder.counters.open = OpenCounts(
            proposals: requests.waiters.count, watchStreams: watches.streams.count,
            watchers: watches.watchers.hub.count, laggingWatchers: watches.watchers.hub.laggingCount,
            queuedAnswers: watches.streams.values.reduce(0) { $0 + $1.queuedMessages })
        var watchCounts: [Int: Int] = [:]
        for stream in watches.streams.values {
            guard let account = stream.account else { continue }
            watchCounts[account.number, default: 0] += stream.watchCount
            if watches.watchers.hub.isCatchingUp(account.share.lane) { account.countCatchingUp() }
        }
        responder.counters.busiest = responder.clients.report(watches: watchCounts, now: requests.now)
        responder.counters.connections = responder.clients.connections(watches: watchCounts)
        responder.counters.inflightBytes = requests.scheduler.held.bytes
        context.metrics.publish(responder.counters, loop: index)
    }

    // Stopping.

    /// Ends the streams of a member that has stopped serving, so that their clients go to another one.
    package func followFault() {
        knownFault = context.engine.status.health.fault
        guard let refusal = knownFault.map(GRPCStatus.init) else { return }
        watches.endAll(refusal)
        leases.endAll(refusal)
        health.endAll(refusal)
        concurrency.endAll(refusal)
    }

    /// Refuses new calls from now on. Those in flight may still finish.
    package func drain() { isStopping = true }

    /// True when no call waits for an answer of the engine.
    package var isDrained: Bool {
        requests.isEmpty && auth.passwords.count == 0 && maintenance.isIdle && kv.readsAtDisk.isEmpty
    }

    /// Ends every open call. The engine sends no answers after this.
    package func shutdown() {
        isStopping = true
        for held in detour.take()?.held ?? [] { refuse(held, .sentOn) }
        requests.endAll(.serverStopped)
        auth.endAll(.serverStopped)
        maintenance.endAll(.serverStopped)
        watches.endAll(.serverStopped)
        leases.endAll(.serverStopped)
        health.endAll(.serverStopped)
        kv.endAll(.serverStopped)
        concurrency.endAll(.serverStopped)
        publishCounters()
    }
}
