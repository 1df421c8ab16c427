import EtcdAPI
import HTTP
import Wire

/// A client that takes a lock, or wins an election, holds it for a moment and gives it up.
///
/// Its calls end at any time, by their deadline, by a reset or with their connection, and it repeats them
/// with the same lease at any member. It renews no lease. When it had to repeat giving up the lock, it takes
/// a new lease, because the first of those calls may still take effect.
final class Contender: ScriptedClient, GRPCResponseHandler {
    enum Kind { case lock, election }

    private enum State {
        case withoutLease
        case free(key: Int)
        case asking(key: Int)
        /// `leader` is the LeaderKey of an election.
        case holding(key: Int, leader: [UInt8])
        case releasing(key: Int, leader: [UInt8], isRepeated: Bool)
    }

    private let name: String
    private let address: String
    private let kind: Kind
    private unowned let cluster: Cluster
    private var chance: Chance
    private var deadlines: Chance
    private var state = State.withoutLease
    /// The keys whose leases it has not used yet.
    private var unused: Range<Int>
    private var connection: ClientConnection?
    private var grant: Call?
    private var stream: GRPCClientCall?
    private var response: [UInt8] = []
    /// Turns that were planned for another time have been replaced.
    private var due: Moment?

    init(number: Int, _ kind: Kind, in cluster: Cluster, chance: Chance) {
        (name, address) = ("contender \(number)", "10.6.0.\(number)")
        (self.kind, self.cluster, self.chance) = (kind, cluster, chance)
        deadlines = Chance(seed: cluster.scenario.seed ^ 0x7777_7777_7777_7700 ^ UInt64(number) << 32)
        unused = Key.keys(ofContender: number)
    }

    var unfinished: String? { stream == nil ? nil : "\(name) still has a call" }

    func act() {
        guard cluster.now == due ?? cluster.now else { return }
        if let grant, !grant.isOver { return grant.timeOut() }
        giveUpCall()
        guard cluster.phase.hasWorkload else { return connection?.close() ?? () }
        if connection?.isOpen != true || chance.happens(300) {
            connection?.close()
            connection = ClientConnection(to: chance.pick(cluster.members), from: address)
        }
        guard connection != nil else { return plan(in: 50_000) }
        switch state {
        case .withoutLease: takeLease()
        case .free(let key), .asking(let key): ask(with: key)
        case .holding(let key, let leader): release(key, leader, isRepeated: false)
        case .releasing(let key, let leader, _): release(key, leader, isRepeated: true)
        }
    }

    private func plan(in time: UInt64) {
        due = cluster.now + time
        cluster.queue.add(.scriptedClientActs(self), at: cluster.now + time)
    }

    /// The grpc-timeout of a call. The short ones pass while its entry is on its way.
    private func drawTimeout(permille: Int) -> UInt64? {
        deadlines.happens(permille) ? deadlines.between(1, deadlines.pick([2_000, 20_000, 300_000])) : nil
    }

    private func giveUpCall() {
        guard let stream = stream.take() else { return }
        if case .asking = state { cluster.count(.lockIsRepeated) }
        if chance.happens(200) { connection?.close() } else { stream.cancel() }
    }

    private func takeLease() {
        guard let key = unused.popFirst() else { return }
        let ttl = max(cluster.scenario.minimumTTL, cluster.scenario.ttlMax)
        state = .withoutLease
        grant = Call(.grant(lease: Key.lease(of: key), ttl: ttl), by: name, in: cluster)
        grant?.timeout = drawTimeout(permille: 200)
        plan(in: cluster.scenario.callTimeout)
        grant?.send(over: connection) { [unowned self] answer in
            if case .granted = answer { state = .free(key: key) }
            plan(in: chance.skewed(100, 500_000))
        }
    }

    /// Sends a LockRequest {1 name, 2 lease}, or a CampaignRequest, which also has {3 value}.
    private func ask(with key: Int) {
        var request: [UInt8] = []
        request.appendField(1, always: Key.lockName)
        request.appendField(2, Key.lease(of: key))
        if kind == .election { request.appendField(3, always: Array(name.utf8)) }
        state = .asking(key: key)
        let patience = chance.pick([2_000, 20_000, 300_000, cluster.scenario.callTimeout])
        call(kind == .lock ? .lock : .campaign, request, for: chance.between(100, patience))
    }

    /// Sends an UnlockRequest {1 key}, or a ResignRequest {1 leader}.
    private func release(_ key: Int, _ leader: [UInt8], isRepeated: Bool) {
        if isRepeated { cluster.count(.unlockIsRepeated) }
        cluster.referee.lockReleased(by: key)
        var request: [UInt8] = []
        request.appendField(1, always: kind == .lock ? Key.bytes(key) : leader)
        state = .releasing(key: key, leader: leader, isRepeated: isRepeated)
        call(kind == .lock ? .unlock : .resign, request, for: cluster.scenario.callTimeout)
    }

    private func call(_ method: Method, _ request: [UInt8], for time: UInt64) {
        let timeout = drawTimeout(permille: 400)
        cluster.note("\(name) to \(connection?.member.place ?? 0): \(method), \(state), \(timeout ?? 0) µs")
        plan(in: timeout == nil ? time : cluster.scenario.callTimeout)
        connection?.uncontrolledBytes += request.count + 64
        stream = connection?.call(method, self, timeout: timeout)
        stream?.send(request)
        stream?.halfClose()
    }

    func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) { response = bytes.copied() }

    func ended(_ call: GRPCClientCall, _ status: GRPCStatus) {
        guard call === stream else { return }
        stream = nil
        cluster.trace.event(cluster.now, 22, unused.lowerBound, UInt64(status.code.rawValue))
        cluster.note("\(name) hears \(status.code) \(status.message)")
        switch state {
        case .asking(let key) where status == .ok:
            // Both responses have the key or the LeaderKey in their second field.
            state = .holding(key: key, leader: Array(MessageReader.bytes(2, in: response[...]) ?? []))
            cluster.count(.lockIsWon)
            cluster.referee.lockWon(by: key)
        case .asking where status.message == "etcdserver: requested lease not found": state = .withoutLease
        case .asking where status == .deadlineExceeded:
            cluster.count(.lockPassesItsDeadline)
            // The retry has to meet the clean-up of this call.
            return plan(in: deadlines.skewed(1, cluster.phase.isCalm ? 2_000_000 : 5_000))
        case .releasing(let key, _, let isRepeated) where status == .ok:
            state = isRepeated ? .withoutLease : .free(key: key)
        default: break
        }
        plan(in: chance.skewed(100, cluster.phase.isCalm ? 2_000_000 : 400_000))
    }
}
