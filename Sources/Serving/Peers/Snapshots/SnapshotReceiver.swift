import HTTP
import Journal
import Logging
import Net
import Raft
import Store
import Telemetry
import Transfer

/// Receives snapshots of other members by `POST /raft/snapshot`. The body is an envelope and a file of either
/// `SnapshotForm`.
///
/// The loop passes the bytes to a thread, which makes a verified and synced `.snap` file of them. The owner
/// is told after that, and the sender gets its answer. A new snapshot ends an older one from the same sender,
/// and one from the leader of an earlier term: the later leader cannot continue that, or knows nothing of it.
final class SnapshotReceiver {
    private let context: PeerContext
    private let events: TransferEvents
    private let directory: SnapshotDirectory
    private let loaded: LoadedSnapshot
    private var downloads: [UInt64: SnapshotDownload] = [:]
    private var lastWarning: MonotonicTime?

    /// etcd tries again ten times a second, so its refusals are logged at most once in this time.
    private static let warningPause: Duration = .seconds(1)

    init(
        _ context: PeerContext, _ events: TransferEvents, _ directory: SnapshotDirectory,
        _ loaded: LoadedSnapshot
    ) {
        self.loaded = loaded
        self.context = context
        self.events = events
        self.directory = directory
    }

    /// The receiver for the body of a request; nil when the request was answered already.
    func receiver(_ request: WebRequest, _ responder: WebResponder) -> SnapshotDownload? {
        if let refusal = refusal(request) {
            responder.respond(refusal)
            return nil
        }
        let sender = PeerHeaders.sender(request)
        for download in downloads.values where download.sender == sender {
            download.refuse(503, "superseded by a newer snapshot")
        }
        guard downloads.count < context.settings.snapshotReceivesMax else {
            responder.respond(
                PeerHeaders.text(503, "too many snapshots are being received", context.identity))
            return nil
        }
        let form: SnapshotForm =
            request.header(PeerHeaders.snapshotFormat) == nil ? .etcd : .own(takesParts: true)
        let download = SnapshotDownload(form, from: sender, responder, context, events, directory, loaded) {
            [weak self] download, refusal in
            self?.downloads[download.number] = nil
            self?.tellHost()
            if let refusal { self?.warn(of: refusal, download) }
        }
        download.began = { [weak self] term in
            self?.endDownloads(before: term)
            self?.tellHost()
        }
        downloads[download.number] = download
        return download
    }

    /// The answer to a request without a body.
    func refusal(ofEmpty request: WebRequest) -> WebResponse {
        refusal(request)
            ?? PeerHeaders.text(400, "failed to decode raft message (EOF)", context.identity)
    }

    func checkProgress() {
        for download in Array(downloads.values) { download.checkProgress() }
        if !downloads.isEmpty { tellHost() }
    }

    func close() { for download in Array(downloads.values) { download.cancelled() } }

    private func refusal(_ request: WebRequest) -> WebResponse? {
        if let refusal = PeerHeaders.refusal(request, method: "POST", context.identity) { return refusal }
        if let sender = PeerHeaders.sender(request), context.removed.contains(sender) {
            return PeerHeaders.json(403, "the member has been removed from the cluster", context.identity)
        }
        let own = PeerHeaders.ownSnapshotFormat
        guard (request.header(PeerHeaders.snapshotFormat) ?? own) == own else {
            return PeerHeaders.text(
                415, "unsupported snapshot format: this member takes \(own) and etcd's", context.identity)
        }
        return nil
    }

    private func tellHost() {
        context.host?.receiving(
            snapshot: downloads.values.compactMap(\.index).max(),
            idle: downloads.values.map(\.idleTime).min() ?? .zero)
    }

    private func endDownloads(before term: Term) {
        for download in downloads.values where download.term ?? term < term {
            download.refuse(503, "superseded by a snapshot of a later term")
        }
    }

    private func warn(of refusal: String, _ download: SnapshotDownload) {
        let now = context.loop.now
        if download.form == .etcd, let lastWarning, now - lastWarning < Self.warningPause { return }
        lastWarning = now
        context.logger.warning(
            "snapshot refused",
            metadata: ["from": "\(download.sender?.hex ?? "unknown")", "error": "\(refusal)"])
    }
}

/// One snapshot on its way in: envelope ──▶ file ──body ended──▶ verifying ──▶ over.
final class SnapshotDownload: WebBodyReceiver {
    let number: UInt64
    let form: SnapshotForm
    let sender: MemberID?
    /// Is called with the term of the message when its file begins.
    var began: (Term) -> Void = { _ in }
    private let context: PeerContext
    private let events: TransferEvents
    private let directory: SnapshotDirectory
    private let loaded: LoadedSnapshot
    private let start: MonotonicTime
    /// Gets the reason if the snapshot was refused.
    private let over: (SnapshotDownload, String?) -> Void
    private var responder: WebResponder?
    private var envelope: EnvelopeDecoder
    private var message: Message?
    private var pipe: BytePipe?
    private var lastProgress: MonotonicTime
    private var progress: TransferProgress
    private var isBodyWhole = false
    /// When the last `stepBytes` were complete. Nil while this member's disk holds the transfer up.
    private var lastStep: MonotonicTime?

    /// Fewer bytes do not end `idleTime`, so that a link which only trickles counts as one that stands still.
    private static let stepBytes = 32 << 10
    private static let pipeBytes = 1 << 20
    /// How often the sender hears that its snapshot is still being verified.
    private static let patienceInterval: Duration = .seconds(1)

    init(
        _ form: SnapshotForm, from sender: MemberID?, _ responder: WebResponder, _ context: PeerContext,
        _ events: TransferEvents, _ directory: SnapshotDirectory, _ loaded: LoadedSnapshot,
        _ over: @escaping (SnapshotDownload, String?) -> Void
    ) {
        self.form = form
        self.sender = sender
        self.responder = responder
        self.context = context
        self.events = events
        self.directory = directory
        self.loaded = loaded
        self.over = over
        number = events.nextNumber()
        start = context.loop.now
        (lastProgress, lastStep) = (start, start)
        progress = TransferProgress(at: start)
        envelope = EnvelopeDecoder(bytesMax: context.settings.envelopeBytesMax)
        transfers?.inFlight.add(1)
    }

    /// Both are nil until the file begins.
    var term: Term? { message?.term }
    private(set) var index: LogIndex?

    /// For how long the transfer has waited for its sender.
    var idleTime: Duration {
        guard let lastStep, !isBodyWhole else { return .zero }
        return context.loop.now - lastStep
    }

    func received(_ piece: [UInt8]) {
        guard responder != nil else { return }
        lastProgress = context.loop.now
        if message != nil { return write(piece) }
        do throws(EnvelopeError) {
            guard let (message, rest) = try envelope.receive(piece) else { return }
            try begin(message)
            if !rest.isEmpty { write(rest) }
        } catch {
            switch error {
            case .tooLarge: refuse(400, "failed to decode raft message (too large)")
            case .malformed: refuse(400, "failed to decode raft message (malformed)")
            case .wrongType: refuse(400, "wrong raft message type")
            }
        }
    }

    private func begin(_ message: Message) throws(EnvelopeError) {
        guard case .snapshot(let metadata) = message.payload else { throw .wrongType }
        guard message.to == context.identity.member else { return refuse(412, "to field mismatch") }
        if context.removed.contains(message.from) { return refuse(403, "the member has been removed") }
        // Raft would refuse it, but only the answer to the transfer tells the sender why.
        guard metadata.configuration.members.contains(message.to) else {
            let index = metadata.id.index.rawValue
            return refuse(409, "the configuration at index \(index) does not hold \(message.to.hex)")
        }
        (self.message, index, progress.total) = (message, metadata.id.index, envelope.snapshotSize)
        began(message.term)
        do throws(NetError) {
            let pipe = try events.pipe(number, capacity: Self.pipeBytes)
            self.pipe = pipe
            try events.start(number, woken: { [weak self] in self?.resume() }) {
                [directory, loaded, number, form, tree = envelope.tree] in
                switch form {
                case .own: Self.store(pipe, directory, number, metadata.id, loaded)
                case .etcd: Self.convert(pipe, directory, number, metadata, tree: tree)
                }
            } finished: { [weak self] failure in
                self?.stored(failure, directory: metadata.id)
            }
        } catch {
            refuse(500, "\(error)")
        }
    }

    /// The work of the thread: it writes, verifies and loads everything. Returns the reason if that fails.
    private static func store(
        _ pipe: BytePipe, _ directory: SnapshotDirectory, _ number: UInt64, _ position: EntryID,
        _ loaded: LoadedSnapshot
    ) -> String? {
        do throws(JournalError) {
            let database = directory.temporaryPath(of: "loaded-\(number).db")
            let file = try IncomingSnapshot(in: directory, number: number, database: database, for: loaded)
            while true {
                switch pipe.readFromThread() {
                case .bytes(let piece): try file.append(piece)
                case .cancelled: return "cancelled"
                case .ended:
                    try file.finish(position: position)
                    return nil
                }
            }
        } catch .snapshotCorrupt(_, let offset, let fault) {
            // The temporary file is gone by now, and the damage is in the file of the sender.
            return "the sender's file is damaged at offset \(offset): \(fault)"
        } catch {
            return "\(error)"
        }
    }

    /// The same for a snapshot of etcd.
    private static func convert(
        _ pipe: BytePipe, _ directory: SnapshotDirectory, _ number: UInt64, _ position: SnapshotMetadata,
        tree: [UInt8]
    ) -> String? {
        do throws(TransferError) {
            let path = directory.temporaryPath(of: "received-\(number).db")
            var snapshot = try SnapshotFromEtcd(at: position, tree: tree, path: path)
            while case .bytes(let piece) = pipe.readFromThread() { try snapshot.append(piece) }
            if pipe.isCancelled { throw TransferError.cancelled }
            try snapshot.finish(in: directory, number: number) { !pipe.isCancelled }
            return nil
        } catch {
            return "\(error)"
        }
    }

    private func write(_ piece: [UInt8]) {
        if progress.bytes % Self.stepBytes + piece.count >= Self.stepBytes { lastStep = context.loop.now }
        progress.bytes += piece.count
        guard pipe?.writeFromLoop(piece) == false else { return }
        lastStep = nil
        responder?.pauseBody()
    }

    private func resume() {
        lastStep = lastStep ?? context.loop.now
        responder?.resumeBody()
    }

    func ended() {
        guard responder != nil else { return }
        guard message != nil else { return refuse(400, "failed to decode raft message (unexpected EOF)") }
        isBodyWhole = true
        pipe?.endFromLoop()
        // etcd waits without a limit, and Go before 1.24 gives up after five interim answers.
        if form != .etcd { askForPatience() }
    }

    private func askForPatience() {
        context.loop.schedule(after: Self.patienceInterval) { [weak self] in
            guard let self, let responder else { return }
            responder.keepWaiting()
            askForPatience()
        }
    }

    private func stored(_ failure: String?, directory position: EntryID) {
        guard responder != nil, let message else { return }
        if let failure { return refuse(500, "snapshot not saved: \(failure)") }
        context.logger.info(
            "snapshot received",
            metadata: ["from": "\(message.from.hex)", "index": "\(position.index.rawValue)"])
        transfers?.successes.add()
        transfers?.duration.observe(
            Double((context.loop.now - start).saturatedNanoseconds) / 1e9)
        context.host?.received(snapshot: message, at: directory.path(of: position))
        finish(
            WebResponse(
                status: 204,
                headers: [WebHeader(PeerHeaders.cluster, String(context.identity.cluster, radix: 16))]))
    }

    /// Ends the transfer with an answer.
    func refuse(_ status: Int, _ text: String) {
        guard responder != nil else { return }
        transfers?.failures.add()
        finish(PeerHeaders.text(status, text, context.identity), refusal: text)
    }

    func cancelled() {
        guard responder != nil else { return }
        transfers?.failures.add()
        finish(nil)
    }

    func checkProgress() {
        if var fields = progress.fieldsIfDue(at: context.loop.now) {
            fields["from"] = "\(sender?.hex ?? "unknown")"
            context.logger.info("receiving snapshot", metadata: fields)
        }
        guard !isBodyWhole, context.loop.now - lastProgress >= context.settings.snapshotStallTimeout else {
            return
        }
        refuse(408, "no progress")
    }

    private func finish(_ answer: WebResponse?, refusal: String? = nil) {
        let responder = responder
        self.responder = nil
        transfers?.inFlight.add(-1)
        pipe?.cancel()
        over(self, refusal)
        if let answer { responder?.respond(answer) }
    }

    /// The metrics for snapshots of this sender.
    private var transfers: (inFlight: Gauge, successes: Counter, failures: Counter, duration: Histogram)? {
        guard let sender = sender?.hex else { return nil }
        let all = context.network.snapshotsReceived
        return (
            all.inFlight.with(sender), all.successes.with(sender), all.failures.with(sender),
            all.duration.with(sender)
        )
    }
}
