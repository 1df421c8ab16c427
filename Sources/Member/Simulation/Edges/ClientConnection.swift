import EtcdAPI
import HTTP
import Net
import Scheduling
import Services

/// A connection of a client to a member: two real HTTP/2 sessions, and the bytes between them.
///
/// The client's end works in events of its own (`transfer`), the member's end in the passes of its loop.
final class ClientConnection {
    /// What a session asks of its socket.
    private final class Socket: SessionHost {
        unowned let member: Member
        let peerDescription: String
        var peerCommonName: [UInt8]?
        var notify: () -> Void = {}
        var wantsFlush = false
        var isPaused = false
        var resumed = Moment.start
        var isClosed = false
        var timer: MonotonicTime?
        var incoming: [UInt8] = []

        init(_ member: Member, peer: String) { (self.member, peerDescription) = (member, peer) }

        var now: MonotonicTime { member.now }

        func requestFlush() {
            wantsFlush = true
            notify()
        }

        func pauseReading() {
            isPaused = true
            member.cluster.count(.connectionIsNotRead)
        }

        func resumeReading() {
            (isPaused, resumed) = (false, member.cluster.now)
            notify()
        }

        func wake(at time: MonotonicTime) { timer = min(timer ?? time, time) }
        func closeWhenFlushed() { close() }

        func close() {
            // After a jump of the clocks, whatever was under way has timed out.
            if member.cluster.ageing?.jump ?? 0 > 0 { return shutDown() }
            member.cluster.referee.fail("a session ends a sound connection to member \(member.place)")
        }

        func shutDown() {
            isClosed = true
            notify()
        }

        func read(atMost limit: Int, into session: HTTP2Session) {
            if incoming.isEmpty { return }
            let bytes = incoming
            incoming = limit < bytes.count ? Array(bytes[limit...]) : []
            // The session copies what it keeps.
            unsafe bytes[..<min(limit, bytes.count)].withUnsafeBytes { unsafe session.receive($0) }
        }

        func write(from session: HTTP2Session, to bytes: inout [UInt8]) {
            wantsFlush = false
            // Only the bytes that the session has written are read.
            unsafe withUnsafeTemporaryAllocation(byteCount: 32 << 10, alignment: 8) { buffer in
                while case let count = unsafe session.produce(into: buffer), count > 0 {
                    unsafe bytes.append(contentsOf: UnsafeRawBufferPointer(rebasing: buffer[..<count]))
                }
            }
        }
    }

    /// The pause between two reads of a client that trickles.
    private static let trickleInterval: UInt64 = 20_000
    /// With so many unread bytes the socket takes no further write.
    private static let socketBytes = 512

    unowned let member: Member
    /// The bytes that the client reads and writes at a time while there are faults; nil: all.
    var trickle: Int?
    /// Whether its calls name themselves as those of etcd's Go client do.
    var movesOn = false
    /// The client reads nothing before this time.
    private var stalledUntil = Moment.start
    /// The last time at which the client stalls, or is so far behind that the member cannot tell.
    private(set) var slowUntil = Moment.start
    /// What the member counts as `Resource.answers` for its open calls, although another resource or the
    /// floor of a stream has admitted it.
    var uncontrolledBytes = 0
    private let client: HTTP2ClientSession
    private var server: HTTP2ServerSession?
    private let clientSocket: Socket
    private let serverSocket: Socket
    /// The address by which the member knows the client.
    var peer: String { serverSocket.peerDescription }
    private var unwritten: [UInt8] = []
    private var isTransferPlanned = false
    private var hasEnded = false

    /// Nil if the member takes no clients. `window` is the flow-control window of each answer.
    /// `isRoot` gives it the certificate of root, in a run with users.
    init?(to member: Member, from address: String, window: Int32 = 1 << 20, isRoot: Bool = true) {
        guard let loop = member.running?.loop, !member.isSuspect else { return nil }
        self.member = member
        (clientSocket, serverSocket) = (Socket(member, peer: ""), Socket(member, peer: address + ":1"))
        if isRoot, member.cluster.serving.hasUsers { serverSocket.peerCommonName = Array(Accounts.root.utf8) }
        var limits = HTTPLimits()
        limits.windowBytes = window
        // A small window stands for a slow client, so it must not grow.
        limits.windowFactorMax = 1
        client = HTTP2ClientSession(limits: limits, host: clientSocket)
        server = HTTP2ServerSession(
            configuration: member.cluster.http, application: loop.services, host: serverSocket)
        clientSocket.notify = { [unowned self] in planTransfer() }
        serverSocket.notify = { [unowned loop] in loop.wake() }
        loop.connections.append(self)
        cluster.connections.append(self)
    }

    var cluster: Cluster { member.cluster }
    /// The last time at which the member has left it unread, because of its own other requests.
    var heldBackUntil: Moment { serverSocket.isPaused ? cluster.now : serverSocket.resumed }
    var isOpen: Bool { server != nil && !clientSocket.isClosed }

    // The client's end.

    /// Only the member keeps the `timeout`, which is in microseconds.
    func call(
        _ method: Method, _ handler: any GRPCResponseHandler, as credentials: Credentials = .certificate,
        timeout: UInt64? = nil
    ) -> GRPCClientCall {
        var metadata: [(name: String, value: String)] = []
        if case .token(let token, _, _) = credentials { metadata.append(("token", token)) }
        if movesOn { metadata.append(("client-api-version", "3.7")) }
        if let timeout { metadata.append(("grpc-timeout", "\(timeout)u")) }
        var headers = cluster.headers[method.rawValue]
        if !metadata.isEmpty {
            headers = GRPCRequestHeaders(path: headers.path, authority: "member", metadata: metadata)
        }
        let call = GRPCClientCall(headers, handler)
        if !client.begin(call) { call.fail(GRPCStatus(.unavailable, "the connection is closing")) }
        return call
    }

    func stall(for time: UInt64) {
        stalledUntil = max(stalledUntil, min(cluster.now + time, cluster.calmBegins))
        slowUntil = max(slowUntil, stalledUntil)
        cluster.queue.add(.transfer(self), at: max(stalledUntil, cluster.now))
    }

    func close() { clientSocket.shutDown() }

    private var isTrickling: Bool { trickle != nil && isOpen && !cluster.phase.isCalm }

    private func planTransfer() {
        if isTransferPlanned || hasEnded { return }
        isTransferPlanned = true
        member.plan(
            .transfer(self), in: isTrickling ? Self.trickleInterval : cluster.chance.between(50, 2_000))
    }

    /// The client reads and writes.
    func transfer() {
        if hasEnded { return }
        guard isOpen else {
            if !clientSocket.isClosed { clientSocket.read(atMost: .max, into: client) }
            return endClient()
        }
        let limit = isTrickling ? trickle ?? .max : .max
        if (clientSocket.incoming.count + unwritten.count) / 4 > limit { slowUntil = cluster.now }
        let reads = cluster.now >= stalledUntil
        cluster.trace.event(cluster.now, 12, member.place, UInt64(clientSocket.incoming.count))
        isTransferPlanned = true
        if reads { clientSocket.read(atMost: limit, into: client) }
        if clientSocket.wantsFlush { clientSocket.write(from: client, to: &unwritten) }
        serverSocket.incoming += unwritten.prefix(limit)
        unwritten.removeFirst(min(limit, unwritten.count))
        isTransferPlanned = false
        if !isOpen || !unwritten.isEmpty || reads && !clientSocket.incoming.isEmpty { planTransfer() }
        if needsPass { serverSocket.notify() }
    }

    func endClient() {
        hasEnded = true
        client.closed()
        serverSocket.shutDown()
        cluster.connections.removeAll { $0 === self }
    }

    // The member's end.

    var timer: MonotonicTime? { serverSocket.timer }
    var held: Tally? { server?.account?.share.held }
    var isServed: Bool { server != nil }
    var needsPass: Bool { canRead || canWrite || serverSocket.isClosed }
    private var canRead: Bool { !serverSocket.isPaused && serverSocket.incoming.count > 0 }
    private var canWrite: Bool { serverSocket.wantsFlush && clientSocket.incoming.count < Self.socketBytes }

    func serveInput(at now: MonotonicTime) {
        guard let server else { return }
        if canRead { serverSocket.read(atMost: .max, into: server) }
        if let timer, timer <= now {
            serverSocket.timer = nil
            server.tick()
        }
        if serverSocket.isClosed { endServer() }
    }

    func serveOutput() {
        guard canWrite, let server else { return }
        serverSocket.write(from: server, to: &clientSocket.incoming)
        if !clientSocket.incoming.isEmpty { planTransfer() }
    }

    /// The client still gets what was written.
    func endServer() {
        server.take()?.closed()
        serverSocket.notify = {}
        planTransfer()
    }
}
