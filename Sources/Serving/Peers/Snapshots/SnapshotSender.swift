import HTTP
import Journal
import Logging
import Net
import Raft
import Store
import Synchronization
import Telemetry
import Transfer

/// Sends `.snap` files to members that lag too far behind: one at a time to each, with a thread for each
/// transfer.
///
/// The thread reads the file at the speed that the settings allow, and passes pieces to the loop through a
/// bounded pipe. The loop sends what the socket takes. So neither a slow disk nor a large snapshot makes
/// heartbeats wait.
final class SnapshotSender {
    private let context: PeerContext
    private let events: TransferEvents
    private let disk: any Disk
    private var uploads: [UInt64: SnapshotUpload] = [:]
    private let metrics: SnapshotTransferMetrics

    init(_ context: PeerContext, _ events: TransferEvents, disk: any Disk) {
        self.disk = disk
        self.context = context
        self.events = events
        metrics = context.network.snapshotsSent
    }

    /// Sends the file at `path` to a URL of `peer`, the member `id` when it is known.
    func send(_ message: Message, path: String, to id: MemberID, _ peer: Peer?) {
        for upload in uploads.values where upload.id == id { upload.supersede() }
        let count = uploads.count
        let upload = SnapshotUpload(id, path: path, on: disk, context, events) {
            [weak self] upload, failure in
            self?.ended(upload, failure)
        }
        uploads[upload.number] = upload
        metrics.inFlight.with(id.hex).add(1)
        guard count < context.settings.snapshotSendsMax else { return upload.fail("too many snapshots") }
        guard let url = peer?.urls.preferred, let target = PeerURL(url) else {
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
        context.network.snapshotProgress.with(id.hex).set(0)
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
        // Raft would take the report for the newer transfer, and would supersede that one in turn, for ever.
        if upload.isSuperseded { return }
        // Never from within `sendSnapshot`.
        context.loop.schedule(after: .zero) { [context] in
            context.host?.snapshotSent(to: id, hasArrived: failure == nil)
        }
    }
}

/// One snapshot on its way: dialling ──▶ asking ──▶ sending ──▶ waiting for the receiver's verdict ──▶ over.
///
/// etcd would take a `.snap` file for its own database, and would never start again. So the receiver is first
/// asked what it runs, on the connection that carries the file: its program cannot be swapped in between.
///
/// Then the file is opened, and for etcd read once (`SnapshotFileSource`). The receiver might cut a
/// connection that is silent for so long, so it is dialled and asked again afterwards.
final class SnapshotUpload: HTTPExchange {
    let id: MemberID
    let path: String
    let number: UInt64
    private(set) var isSuperseded = false
    private let context: PeerContext
    private let events: TransferEvents
    private let start: MonotonicTime
    private var over: ((SnapshotUpload, String?) -> Void)?
    private var pipe: BytePipe?
    private var attempt: PeerDial?
    private var connection: HTTPClientConnection?
    private var lastProgress: MonotonicTime
    private var answer: WebResponse?
    /// Goes on with the form that the receiver takes. It is set while the receiver is asked what it runs.
    private var whenIdentified: ((SnapshotForm) -> Void)?
    private var isPreparing = false
    private let disk: any Disk
    private var source: SnapshotFileSource?
    private var progress: TransferProgress

    /// The number of bytes that are read before the socket takes them.
    private static let pipeBytes = 1 << 20
    /// etcd is silent while it syncs the whole file, so it may stall this many times as long.
    private static let patienceWithEtcd = 10

    init(
        _ id: MemberID, path: String, on disk: any Disk, _ context: PeerContext, _ events: TransferEvents,
        _ over: @escaping (SnapshotUpload, String?) -> Void
    ) {
        self.id = id
        self.path = path
        self.disk = disk
        self.context = context
        self.events = events
        self.over = over
        number = events.nextNumber()
        start = context.loop.now
        lastProgress = start
        progress = TransferProgress(at: start)
    }

    var seconds: Double { Double((context.loop.now - start).saturatedNanoseconds) / 1e9 }

    func supersede() {
        isSuperseded = true
        fail("superseded by a newer snapshot")
    }

    func begin(_ message: Message, _ url: PeerURL) {
        whenIdentified = { [weak self] form in
            guard let self, over != nil else { return }
            if let source, source.form == form { return send(message, with: source, url) }
            prepare(form) { [weak self] in self?.begin(message, url) }
        }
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

    private func identified(by answer: WebResponse, _ next: @escaping (SnapshotForm) -> Void) {
        whenIdentified = nil
        self.answer = nil
        guard let form = PeerHeaders.snapshotForm(by: answer, context.identity) else {
            return fail("no member of this cluster answers at its peer URL: status \(answer.status)")
        }
        context.loop.schedule(after: .zero) { next(form) }
    }

    /// Sets `source` by a thread, without a connection, and then calls `next`.
    private func prepare(_ form: SnapshotForm, then next: @escaping () -> Void) {
        connection.take()?.close()
        isPreparing = true
        let made = Preparation()
        run { [path, disk] pipe in
            let source = try SnapshotFileSource(path, as: form, on: disk) { !pipe.isCancelled }
            made.source.withLock { $0 = source }
        } succeeded: { [weak self] in
            guard let self, over != nil else { return }
            (source, isPreparing, lastProgress) = (made.source.withLock { $0 }, false, context.loop.now)
            next()
        }
    }

    /// Carries the result of `prepare` from its thread to the loop.
    private final class Preparation: Sendable {
        let source = Mutex<SnapshotFileSource?>(nil)
    }

    private func send(_ message: Message, with source: SnapshotFileSource, _ url: PeerURL) {
        guard let connection, connection.isIdle else { return fail("connection lost") }
        progress.total = source.size
        left = SnapshotEnvelope.encode(
            message, tree: source.tree, size: source.form == .etcd ? 0 : source.size)
        run { [rate = context.settings.snapshotBytesPerSecond] in
            try source.read(into: $0, bytesPerSecond: rate)
        } succeeded: { [weak self] in
            self?.isRead = true
            self?.connection?.requestFlush()
        }
        guard over != nil else { return }
        var headers = PeerHeaders.ofRequest(context.identity)
        headers.append(WebHeader("Content-Type", "application/octet-stream"))
        if source.form != .etcd {
            headers.append(WebHeader(PeerHeaders.snapshotFormat, PeerHeaders.ownSnapshotFormat))
        }
        // etcd verifies nothing. Only by the announced length does it notice a body that was cut.
        let body: HTTP1Request.Body =
            source.isSizeExact ? .stream(length: left.count + source.size) : .chunked
        let request = HTTP1Request(
            method: "POST", target: "/raft/snapshot", host: url.authority, headers: headers, body: body)
        connection.send(request, self)
    }

    /// Gives `work` a thread and a new pipe. The transfer fails with the error that it throws.
    private func run(
        _ work: @escaping @Sendable (BytePipe) throws -> Void, succeeded: @escaping () -> Void = {}
    ) {
        do throws(NetError) {
            let pipe = try events.pipe(number, capacity: Self.pipeBytes)
            self.pipe = pipe
            try events.start(number, woken: { [weak self] in self?.connection?.requestFlush() }) {
                do { try work(pipe) } catch { return "\(error)" }
                return nil
            } finished: { [weak self] failure in
                if let failure { self?.fail(failure) } else { succeeded() }
            }
        } catch {
            fail("\(error)")
        }
    }

    /// The rest of a piece that the socket did not take.
    private var left: [UInt8] = []
    /// Whether the thread has put the last piece into the pipe.
    private var isRead = false
    private(set) var isBodyAtEnd = false

    func produceBody(into output: inout [UInt8], limit: Int) {
        while output.count < limit {
            if left.isEmpty {
                guard let piece = pipe?.readFromLoop() else {
                    isBodyAtEnd = isRead
                    break
                }
                left = piece
                progress.bytes += piece.count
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
        context.network.snapshotProgress.with(id.hex).set(progress.share)
        if var fields = progress.fieldsIfDue(at: context.loop.now) {
            fields["to"] = "\(id.hex)"
            context.logger.info("sending snapshot", metadata: fields)
        }
        if isPreparing { return }
        let limit =
            context.settings.snapshotStallTimeout * (source?.form == .etcd ? Self.patienceWithEtcd : 1)
        let heard = connection.map { max($0.lastRead, lastProgress) } ?? lastProgress
        if context.loop.now - heard >= limit { fail("no progress") }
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
