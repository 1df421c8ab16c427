import HTTP
import MVCC
import Raft
import Services
import Store
import Wire

/// One attempt of a client: it sends the request, reads the answer, and shows that to the checkers.
final class Call: GRPCResponseHandler {
    /// What a member says of a call that its client is to repeat at another one.
    static let sentOnText = "there is no connection available"

    let operation: Operation
    let began: Moment
    /// False if it may have to wait behind other calls of its client.
    var isAlone = true
    var credentials = Credentials.certificate
    /// The microseconds after which the member is to end the call.
    var timeout: UInt64?
    /// Called with each message. A call that has it may keep the member waiting.
    var whenReceived: ((GRPCClientCall) -> Void)?
    private let caller: String
    private unowned let cluster: Cluster
    private let horizon: CallChecker.Horizon
    /// Of a write: the calls with the same request, and the number of their proposals before this one.
    private var write: (calls: EqualCalls, earlier: Int)?
    private(set) var connection: ClientConnection?
    /// The last entry that its member had applied when it was sent, and the revision that it had.
    private(set) var appliedAtStart = LogIndex(0)
    private(set) var revisionAtStart: Int64 = 0
    private var stream: GRPCClientCall?
    /// The request, and an acknowledgement.
    private var uncontrolledBytes = 0
    private var messages: [[UInt8]] = []
    private(set) var status: GRPCStatus?
    /// Nil once the call is over.
    private var whenAnswered: ((Answer) -> Void)?

    init(_ operation: Operation, by caller: String, in cluster: Cluster) {
        (self.operation, self.caller, self.cluster) = (operation, caller, cluster)
        (began, horizon) = (cluster.now, cluster.referee.calls.horizon)
    }

    var isOver: Bool { whenAnswered == nil }
    var isSentOn: Bool { status?.message == Self.sentOnText }

    /// Whether the member has given up the answer after it had begun to read for it.
    var isCutOff: Bool {
        guard let status, status != .ok, !isSentOn else { return false }
        switch operation {
        case .range(let query) where query.revision > 0: return status.isReset
        case .range,
            .transaction where operation.entryKind == nil:
            return status.isReset || status == GRPCStatus(StoreError.compacted)
        default: return status.isReset
        }
    }

    /// Without a connection the answer is `unsent`. `whenAnswered` is called in an event of its own.
    func send(over connection: ClientConnection?, whenAnswered: @escaping (Answer) -> Void) {
        (self.connection, self.whenAnswered) = (connection, whenAnswered)
        guard let connection else { return cluster.queue.add(.callEnds(self), at: began + 200) }
        cluster.note("\(caller) to \(connection.member.place): \(operation)")
        appliedAtStart = connection.member.running?.published ?? appliedAtStart
        revisionAtStart = connection.member.running?.keyspace.currentRevision ?? 0
        let request = operation.request
        if let kind = operation.entryKind {
            let calls = cluster.referee.sent(operation, as: kind, request)
            calls.users.insert(credentials.user)
            write = (calls, calls.proposals.count)
        }
        uncontrolledBytes = request.count + 64
        connection.uncontrolledBytes += uncontrolledBytes
        stream = connection.call(operation.method, self, as: credentials, timeout: timeout)
        stream?.send(request)
        stream?.halfClose()
    }

    /// Sends it over a connection of its own, for the checkers alone.
    func sendOnce(to member: Member, from address: String) {
        let connection = ClientConnection(to: member, from: address)
        send(over: connection) { _ in connection?.close() }
    }

    func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) {
        messages.append(bytes.copied())
        whenReceived?(call)
    }

    func ended(_ call: GRPCClientCall, _ status: GRPCStatus) {
        // After any other end the member may still hold them for a moment.
        if status == .ok { connection?.uncontrolledBytes -= uncontrolledBytes }
        end(status)
    }

    /// The client has waited for too long.
    func timeOut() {
        end(.deadlineExceeded)
        stream?.cancel()
    }

    /// The client no longer cares for the answer.
    func cancel() {
        whenAnswered = nil
        stream?.cancel()
    }

    private func end(_ status: GRPCStatus) {
        guard self.status == nil else { return }
        self.status = status
        cluster.queue.add(.callEnds(self), at: cluster.now)
    }

    /// Has the answer judged, and gives it to the client. Returns false if the call was cancelled.
    func finish() -> Bool {
        guard let whenAnswered = whenAnswered.take() else { return false }
        guard let answer = decodeAnswer() else {
            cluster.referee.fail(
                "\(caller) \(operation) gets \(messages.count) messages and \(status ?? .ok)")
            return true
        }
        cluster.trace.event(cluster.now, 21, messages.count, UInt64(bitPattern: answer.revision ?? 0))
        cluster.note("\(caller) hears \(answer) \(status?.message ?? "")")
        if let verdict = judge(answer, cluster.referee) ?? cluster.service.verdict(on: answer, to: self) {
            cluster.referee.fail("\(caller) \(verdict), for \(operation)")
        }
        if case .put(let put) = operation, case .put(let revision, _) = answer {
            cluster.tormentor.readAtDeposedLeaders(put.key, in: cluster)
            readElsewhere(put.key, at: revision)
        }
        whenAnswered(answer)
        return true
    }

    /// Now and then asks a member that lacks a write for its revision, as Go's STM does.
    private func readElsewhere(_ key: Int, at revision: Int64) {
        guard revision.isMultiple(of: 8), cluster.phase == .wild, cluster.lasting == nil,
            let member = cluster.members.first(where: {
                $0.running?.keyspace.currentRevision ?? .max < revision
            })
        else { return }
        let query = Operation.Query(span: .init(first: key), revision: revision, isSerializable: true)
        Call(.range(query), by: "a reader", in: cluster).sendOnce(to: member, from: "10.5.0.3")
    }

    private func decodeAnswer() -> Answer? {
        guard let status else { return .unsent }
        if messages.count > 1 { cluster.count(.rangeComesInChunks) }
        if status.message == "etcdserver: too many requests" { cluster.count(.callIsRefused) }
        if isSentOn { cluster.count(.callIsSentOn) }
        guard isCutOff else { return Answer(to: operation, messages, status) }
        cluster.count(.answerIsCutOff)
        return .unknown
    }

    private func judge(_ answer: Answer, _ referee: Referee) -> String? {
        if cluster.serving.hasUsers {
            if let verdict = referee.access.verdict(on: answer, to: self, begunAt: horizon) { return verdict }
            if case .refused(let error) = answer, AccessChecker.refusals.contains(error) {
                // Neither the refusal of a read nor that of a token comes from an entry.
                guard let write else { return nil }
                if error == .invalidAuthToken {
                    referee.spend(write.calls)
                    return nil
                }
            }
        }
        return judgeContent(of: answer, referee)
    }

    private func judgeContent(of answer: Answer, _ referee: Referee) -> String? {
        switch operation {
        case .range(let query):
            return referee.calls.verdict(on: answer, to: query, begunAt: horizon, model: referee.model)
                ?? RevisionChecker.verdict(on: answer, to: self, answered: horizon.revision, in: cluster)
        case .transaction(let transaction) where transaction.isReadOnly:
            return referee.calls.verdict(on: answer, to: transaction, begunAt: horizon, model: referee.model)
        case .keepAlive(let lease):
            guard case .renewed(let ttl) = answer else { return nil }
            // No id is used twice, and no client uses a lease before its grant was answered.
            if ttl == 0 { return referee.model.ttl(of: lease) == nil ? nil : "is told that it is gone" }
            referee.leases.given(lease, ttl: ttl, asked: began)
            return referee.leases.verdict(onLifeOf: lease, asked: began)
        default:
            guard let (calls, earlier) = write else { return nil }
            if case .granted(_, let ttl) = answer, case .grant(let lease, _) = operation {
                referee.leases.given(lease, ttl: ttl, asked: began)
            }
            if answer == .dropped || answer == .unsent { referee.spend(calls) }
            let candidates = calls.proposals[earlier...].compactMap { referee.proposals[$0] }
            var answer = answer
            if case .compact(_, isPhysical: true) = operation, case .compacted(let end) = answer {
                // It names the revision at which the records were deleted, which may be a later one.
                answer =
                    candidates.compactMap(\.decided?.answer).first { $0.revision ?? .max <= end } ?? answer
            }
            let proposal = candidates.first { $0.decided?.answer == answer } ?? candidates.first
            return referee.calls.verdict(on: answer, to: proposal, begunAt: horizon)
        }
    }
}
