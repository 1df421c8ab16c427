import EtcdAPI
import EtcdClient
import HTTP
import Net
import Scheduling
import Telemetry
import Wire

/// The calls of all clients, each handed to what answers its kind.
final class ProxyCalls: GRPCApplication {
    /// What the proxy answers, by route. Of the health service that is what clients of etcd ask for. The
    /// usage of a member is left out, because it tells of keys outside a namespace.
    private static let methods = Method.allCases.filter {
        $0 != .healthWatch && $0 != .healthList && $0.service != .usage
    }
    static let routes = GRPCRoutes(methods.map(\.path))

    let members: Members
    let clients: ClientLedger?
    let namespace: Namespace?
    let metrics: ProxyMetrics
    /// Of what is sent to a member (--max-send-bytes).
    let requestBytesMax: Int
    /// --experimental-serializable-ordering
    let ordersReads: Bool
    private var cache = ReadCache()
    /// The newest that any answer had.
    private(set) var header = AnswerHeader()
    /// Ends the streams that are open, by the numbers of their calls.
    private var streams: [UInt64: (GRPCStatus) -> Void] = [:]
    /// Who is shown as the members; nil: those of the cluster.
    let directory: ProxyDirectory?
    private(set) lazy var watches = SharedWatches(self)
    private(set) lazy var renewals = SharedRenewalStreams(members)

    init(_ members: Members, _ options: ProxyOptions, _ metrics: ProxyMetrics, _ directory: ProxyDirectory?) {
        self.members = members
        self.metrics = metrics
        self.directory = directory
        namespace = options.namespace.isEmpty ? nil : Namespace(Array(options.namespace.utf8))
        requestBytesMax = options.sendBytesMax
        ordersReads = options.ordersSerializableReads
        var limits = ServingLimits()
        // Only large requests are reserved here, and they get a quarter of it.
        limits.budgetBytes = 128 << 20
        let ledger = ClientLedger(limits: limits, now: members.loop.now)
        clients = ledger
        ledger.loop = members.loop
        ledger.scheduler.wake = members.loop.doorbell.ring
        members.loop.atEndOfPass {
            ledger.endOfPass(clock: MonotonicTime.now)
            if ledger.scheduler.isDue { ledger.scheduler.wake() }
        }
        tick()
    }

    private func tick() {
        clients?.tick()
        members.loop.schedule(after: .milliseconds(100)) { [weak self] in self?.tick() }
    }

    /// Counts a request against the memory budget until its call ends.
    func hold(_ size: Int, for call: GRPCCall) {
        guard size > call.share.scheduler.limits.unreservedRequestBytesMax else { return }
        call.requestMemory = call.reserveRequest(bytes: size)
    }

    private func forget(_ call: GRPCCall) {
        streams[call.id] = nil
        call.requestMemory = nil
    }

    func opened(_ call: GRPCCall) {
        guard let method = call.route.map({ Self.methods[$0] }) else {
            return call.finish(call.unknownMethodStatus)
        }
        metrics.began(method)
        switch method {
        case .watch:
            let stream = ClientWatches(self, call)
            call.handler = stream
            streams[call.id] = { [unowned stream] in stream.end($0) }
        case .leaseKeepAlive:
            let stream = ClientRenewals(self, call)
            call.handler = stream
            streams[call.id] = { [unowned stream] in stream.end($0) }
        default: call.handler = Relay(self, call, method)
        }
    }

    /// An answer of the cluster had this header.
    func heard(_ header: AnswerHeader) {
        if header.revision >= self.header.revision, header.revision > 0 { self.header = header }
    }

    func cachedAnswer(to question: ReadCache.Question) -> [UInt8]? {
        cache.answer(to: question, newest: header.revision, at: members.loop.now)
    }

    func keep(_ answer: [UInt8], to question: ReadCache.Question, revision: Int64) {
        if revision < header.revision { return }
        cache.keep(answer, to: question, revision: revision, at: members.loop.now)
        metrics.cacheKeys.set(cache.count)
    }

    func send(_ call: GRPCCall, _ method: Method, _ message: [UInt8]) {
        metrics.sent(method)
        call.send(message)
    }

    func finish(_ call: GRPCCall, _ method: Method, _ status: GRPCStatus) {
        guard call.isOpen else { return }
        forget(call)
        // Who has lost a permission must not be answered from memory.
        if method.service == .auth, method != .authenticate, status.code == .ok { cache = ReadCache() }
        metrics.ended(method, status.code)
        call.finish(status)
    }

    /// A client has given its call up, or its time is over.
    func cancelled(_ call: GRPCCall, _ method: Method) {
        forget(call)
        metrics.ended(method, .cancelled)
    }

    /// Ends what has no end of its own, so that the proxy can.
    func endStreams() {
        for end in streams.values { end(GRPCStatus(.unavailable, "etcdserver: server stopped")) }
    }
}
