import HTTP
import Journal
import Logging
import Net
import Raft
import Store
import Synchronization
import Telemetry

/// Sends `.snap` files to members that lag too far behind: one at a time to each, with a thread for each
/// transfer.
///
/// The thread reads the file at the speed that the settings allow, and passes pieces to the loop through a
/// bounded pipe. The loop sends what the socket takes. So neither a slow disk nor a large snapshot makes
/// heartbeats wait.
final class SnapshotSender {
    private let context: PeerContext
    private let events: TransferEvents
    private var uploads: [UInt64: SnapshotUpload] = [:]
    private let metrics: SnapshotTransferMetrics

    init(_ context: PeerContext, _ events: TransferEvents) {
        self.context = context
        self.events = events
        metrics = context.network.snapshotsSent
    }

    /// Sends the file at `path` to a URL of `peer`, the member `id` when it is known.
    func send(_ message: Message, path: String, to id: MemberID, _ peer: Peer?) {
        for upload in uploads.values where upload.id == id { upload.fail("superseded by a newer snapshot") }
        let count = uploads.count
        let upload = SnapshotUpload(id, path: path, context, events) { [weak self] upload, failure in
            self?.ended(upload, failure)
        }
        uploads[upload.number] = upload
        metrics.inFlight.with(id.hex).add(1)
        guard count < context.settings.snapshotSendsMax else { return upload.fail("too many snapshots") }
        guard let url = peer?.urls.current, let target = PeerURL(url) else {
            return upload.fail("no peer URL")
        }
        upload.begin(message, target)
    }

    /// Ends the transfer, because the member is no peer any more.
    func giveUp(on id: MemberID) {
        for upload in uploads.values where upload.id == id { upload.fail("not a member any more") }
    }

    func checkProgress() { for upload in Array(uploads.values) { upload.checkProgress() } }

    func close() { for upload in Array(uploads.values) { upload.fail("stopped") } }

    private func ended(_ upload: SnapshotUpload, _ failure: String?) {
        guard uploads.removeValue(forKey: upload.number) != nil else { return }
        let id = upload.id
        metrics.inFlight.with(id.hex).add(-1)
        if let failure {
            metrics.failures.with(id.hex).add()
            context.logger.warning(
                "snapshot not sent",
                metadata: ["to": "\(id.hex)", "path": "\(upload.path)", "error": "\(failure)"])
        } else {
            metrics.successes.with(id.hex).add()
            metrics.duration.with(id.hex).observe(upload.seconds)
            context.logger.info("snapshot sent", metadata: ["to": "\(id.hex)"])
        }
        // Never from within `sendSnapshot`.
        context.loop.schedule(after: .zero) { [context] in
            context.host?.snapshotSent(to: id, hasArrived: failure == nil)
        }
    }
}

/// One snapshot on its way: dialling ──▶ asking ──▶ sending ──▶ waiting for the receiver's verdict ──▶ over.
///
/// etcd would take the file for its own database, and would never start again. So the receiver is first asked
/// what it runs, on the connection that carries the file: its program cannot be swapped in between.
final class SnapshotUpload: HTTPExchange {
    let id: MemberID
    let path: String
    let number: UInt64
    private let context: PeerContext
    private let events: TransferEvents
    private let start: MonotonicTime
    private var over: ((SnapshotUpload, String?) -> Void)?
    private var pipe: BytePipe?
    private var attempt: PeerDial?
    private var connection: HTTPClientConnection?
    private var lastProgress: MonotonicTime
    private var answer: WebResponse?
    /// Sends the snapshot. It is set while the receiver is asked what it runs.
    private var whenIdentified: (() -> Void)?

    /// The number of bytes that are read before the socket takes them, and of those read at a time.
    private static let pipeBytes = 1 << 20
    private static let pieceBytes = 128 << 10

    init(
        _ id: MemberID, path: String, _ context: PeerContext, _ events: TransferEvents,
        _ over: @escaping (SnapshotUpload, String?) -> Void
    ) {
        self.id = id
        self.path = path
        self.context = context
        self.events = events
        self.over = over
        number = events.nextNumber()
        start = context.loop.now
        lastProgress = start
    }

    var seconds: Double { Double((context.loop.now - start).saturatedNanoseconds) / 1e9 }

    func begin(_ message: Message, _ url: PeerURL) {
        whenIdentified = { [weak self] in self?.send(message, url) }
        attempt = context.dialer.connect(url, timeout: context.settings.dialTimeout) { [weak self] result in
            guard let self, over != nil else {
                if case .success(let connection) = result { connection.close() }
                return
            }
            attempt = nil
            switch result {
            case .failure(let error): fail("\(error)")
            case .success(let socket): askForProgram(HTTPClientConnection(socket), url)
            }
        }
    }

    private func askForProgram(_ connection: HTTPClientConnection, _ url: PeerURL) {
        guard connection.isIdle else { return fail("connection lost") }
        self.connection = connection
        connection.send(
            HTTP1Request(method: "GET", target: PeerHeaders.programPath, host: url.authority), self)
    }

    private func identified(by answer: WebResponse, _ send: @escaping () -> Void) {
        whenIdentified = nil
        self.answer = nil
        guard PeerHeaders.isOfThisServer(answer, context.identity) else {
            return fail("it is a real etcd, or of another cluster: start this server in its place")
        }
        context.loop.schedule(after: .zero, send)
    }

    private func send(_ message: Message, _ url: PeerURL) {
        guard let connection, connection.isIdle else { return fail("connection lost") }
        do throws(NetError) {
            let file = SnapshotFileSource(path: path)
            guard let size = file.size else { return fail("cannot read \(path)") }
            let pipe = try events.pipe(number, capacity: Self.pipeBytes)
            self.pipe = pipe
            left = SnapshotEnvelope.encode(message)
            let rate = context.settings.snapshotBytesPerSecond
            try events.start(number, woken: { [weak self] in self?.connection?.requestFlush() }) {
                file.read(size, into: pipe, pieceBytes: Self.pieceBytes, bytesPerSecond: rate)
            } finished: { [weak self] failure in
                if let failure { self?.fail(failure) }
            }
            post(on: connection, url, length: left.count + size)
        } catch {
            fail("\(error)")
        }
    }

    private func post(on connection: HTTPClientConnection, _ url: PeerURL, length: Int) {
        let request = HTTP1Request(
            method: "POST", target: "/raft/snapshot", host: url.authority,
            headers: PeerHeaders.ofRequest(context.identity) + [
                WebHeader("Content-Type", "application/octet-stream"),
                WebHeader(PeerHeaders.snapshotFormat, PeerHeaders.ownSnapshotFormat),
            ], body: .stream(length: length))
        connection.send(request, self)
    }

    /// The rest of a piece that the socket did not take.
    private var left: [UInt8] = []

    func produceBody(into output: inout [UInt8], limit: Int) {
        while output.count < limit {
            if left.isEmpty {
                guard let piece = pipe?.readFromLoop() else { break }
                left = piece
            }
            let count = min(left.count, limit - output.count)
            output += left[..<count]
            left.removeFirst(count)
            lastProgress = context.loop.now
        }
    }

    func began(_ head: HTTP1ResponseHead) { answer = WebResponse(status: head.status, headers: head.headers) }

    func received(_ bytes: borrowing RawSpan) {
        guard let count = answer?.body.count, count < 256 else { return }
        // Safe: the buffer does not leave the closure; append copies it.
        unsafe bytes.withUnsafeBytes { unsafe answer?.body.append(contentsOf: $0) }
    }

    func ended() {
        guard let answer else { return fail("no answer") }
        if let whenIdentified { return identified(by: answer, whenIdentified) }
        switch answer.status {
        case 204: finish(nil)
        case 403:
            context.removed(by: id)
            finish("this member was removed")
        default:
            let text = String(decoding: answer.body.prefix { $0 >= 0x20 && $0 < 0x7f }, as: UTF8.self)
            finish("status \(answer.status) \(text)")
        }
    }

    func failed(_ error: HTTPClientError) { fail("\(PeerRequestError(error))") }

    func fail(_ reason: String) { finish(reason) }

    /// The receiver sends `102 Processing` while it verifies. If it sends nothing, the transfer has failed.
    func checkProgress() {
        let heard = connection.map { max($0.lastRead, lastProgress) } ?? lastProgress
        if context.loop.now - heard >= context.settings.snapshotStallTimeout { fail("no progress") }
    }

    private func finish(_ failure: String?) {
        guard let over else { return }
        self.over = nil
        pipe?.cancel()
        attempt?.cancel()
        let connection = connection
        self.connection = nil
        connection?.close()
        over(self, failure)
    }
}
