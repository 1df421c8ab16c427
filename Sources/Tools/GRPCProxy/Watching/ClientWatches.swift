import DequeModule
import EtcdAPI
import EtcdClient
import HTTP
import Net
import Wire

/// A watcher of a client.
final class Follower {
    unowned let client: ClientWatches
    /// By which the client knows it.
    let id: Int64
    let subject: WatchSubject
    let notifiesProgress: Bool
    /// The first revision that it has not been told of, where its source is not farther; 0: whatever is new.
    var next: Int64
    /// The client knows that it watches.
    var hasBegun = false
    /// The cluster is being asked whether it may watch.
    var awaitsVerdict = false
    /// Nil until then, and while the client has to read first.
    var source: SharedWatch?
    /// Its index in the followers of `source`.
    var place = 0
    /// True while it waits for its client to read.
    var isParked = false

    init(
        _ client: ClientWatches, id: Int64, _ subject: WatchSubject, from start: Int64, notifiesProgress: Bool
    ) {
        self.client = client
        self.id = id
        self.subject = subject
        self.notifiesProgress = notifiesProgress
        next = start
    }
}

/// One Watch stream of a client: many watchers, told apart by their ids.
final class ClientWatches: GRPCHandler {
    /// Unread bytes beyond which the watchers leave their sources; more than `HTTPLimits.lowWaterBytes`.
    private static let waitingMax = 1024 * 1024
    /// The watchers that come back to their sources, or end, in one pass.
    private static let portion = 1024
    /// The pause between two portions, in which the loop serves others.
    private static let pause: Duration = .milliseconds(1)
    /// The size from which a message is not copied for each watcher.
    private static let sharedBytesMin = 16 * 1024

    private unowned let calls: ProxyCalls
    private let call: GRPCCall
    private let caller: Caller
    private var followers: [Int64: Follower] = [:]
    private var nextID: Int64 = 0
    private var compactedIDs = CompactedWatchIDs()
    /// True from the cancellation of its last watcher until the client asks for another.
    private var hasCancelledAll = false
    /// Those that are parked, the first one first, and some that were cancelled since.
    private var parked: Deque<Follower> = []
    private var isReturnPlanned = false
    private let share: PassShare
    /// The size of the largest message, by which the queue may exceed `waitingMax`.
    private var largestMessage = 0
    /// The time before which a stream with many watchers begins no further round of progress.
    private var nextRound = MonotonicTime(nanoseconds: 0)
    private var round: ProgressRound?

    /// The client's question how far all of its watchers are.
    private struct ProgressRound {
        var open: Set<ObjectIdentifier>
        var header = AnswerHeader()
    }

    init(_ calls: ProxyCalls, _ call: GRPCCall) {
        self.calls = calls
        self.call = call
        caller = Caller(call)
        share = calls.watches.share(of: call)
        call.begin()
    }

    // From the client.

    func acceptsMessage(_ call: GRPCCall) -> Bool {
        !call.hasTooMuchUnread(beyond: Self.waitingMax + largestMessage)
    }

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        calls.metrics.received(.watch)
        guard let request = try? Fields(decoding: bytes) else { return end(.malformedRequest) }
        if request.has(1) {
            do throws(WireError) { try create(request.bytes(1)) } catch { end(.malformedRequest) }
        } else if let cancellation = request.message(2) {
            cancel(cancellation.number(1))
        } else if request.has(3) {
            askProgress()
        }
    }

    func halfClosed(_ call: GRPCCall) {
        if hasCancelledAll { end(.watchCanceled) }
    }

    func drained(_ call: GRPCCall) {
        planReturn()
    }

    /// Lets parked watchers come back in portions, for as long as the client reads.
    private func planReturn() {
        if isReturnPlanned || parked.isEmpty { return }
        isReturnPlanned = true
        calls.members.loop.schedule(after: Self.pause) { [self] in
            isReturnPlanned = false
            if hasUnread { return call.expectDrained() }
            for _ in 0..<Self.portion {
                guard let follower = parked.popFirst(), follower.isParked else { continue }
                follower.isParked = false
                calls.watches.join(follower)
            }
            if parked.isEmpty { parked = [] }
            planReturn()
        }
    }

    func cancelled(_ call: GRPCCall) {
        leave()
        calls.cancelled(call, .watch)
    }

    private func create(_ request: [UInt8]) throws(WireError) {
        let creation = try Fields(decoding: request)
        hasCancelledAll = false
        let wanted = creation.number(7)
        if wanted != 0, followers[wanted] != nil {
            var refusal = calls.header.encoded(revision: calls.header.revision)
            refusal.appendField(3, true)
            refusal.appendField(4, true)
            refusal.appendField(6, always: Array("mvcc: duplicate watch ID provided on the WatchStream".utf8))
            return send(refusal, to: -1)
        }
        var key = creation.bytes(1)
        if key.isEmpty { key = [0] }  // the smallest there is
        var rangeEnd = creation.bytes(2)
        if let namespace = calls.namespace { (key, rangeEnd) = namespace.range(key, rangeEnd) }
        let follower = Follower(
            self, id: wanted == 0 ? drawID() : wanted,
            try WatchSubject(caller, request, key: key, rangeEnd: rangeEnd), from: creation.number(3),
            notifiesProgress: creation.number(4) != 0)
        followers[follower.id] = follower
        compactedIDs.remove(follower.id)
        calls.watches.admit(follower)
    }

    private func drawID() -> Int64 {
        while followers[nextID] != nil { nextID += 1 }
        defer { nextID += 1 }
        return nextID
    }

    private func cancel(_ id: Int64) {
        if let follower = followers.removeValue(forKey: id) {
            follower.isParked = false
            calls.watches.leave(follower)
        } else if compactedIDs.remove(id) == nil {
            return
        }
        hasCancelledAll = followers.isEmpty
        var answer = calls.header.encoded(revision: calls.header.revision)
        answer.appendField(4, true)
        send(answer, to: id)
    }

    // Progress.

    /// No answer comes while a watcher is behind, as from a member: the client asks again.
    private func askProgress() {
        if followers.count > Self.portion {
            // As with a source, whoever asks sooner shares the answer.
            guard calls.members.loop.now >= nextRound else { return }
            nextRound = calls.members.loop.now + SharedWatch.progressInterval
        }
        let sources = followers.values.compactMap(\.source)
        guard parked.isEmpty, followers.values.allSatisfy(\.hasBegun), sources.allSatisfy(\.hasBegun)
        else { return }
        round = ProgressRound(open: Set(sources.map(ObjectIdentifier.init)))
        var asked: Set<ObjectIdentifier> = []
        for source in sources where asked.insert(ObjectIdentifier(source)).inserted {
            source.askProgress(for: self)
        }
        if sources.isEmpty { send(calls.header.encoded(revision: calls.header.revision), to: -1) }
    }

    /// A source has told everything up to the revision of `header`.
    func progressed(_ source: SharedWatch, _ header: AnswerHeader) {
        guard var round, round.open.remove(ObjectIdentifier(source)) != nil else { return }
        if round.header.revision == 0 || header.revision < round.header.revision { round.header = header }
        self.round = round
        guard round.open.isEmpty else { return }
        self.round = nil
        // Watchers that came since are not asked: what they know begins later.
        if parked.isEmpty { send(round.header.encoded(revision: round.header.revision), to: -1) }
    }

    // From the sources.

    func created(_ id: Int64, _ header: [UInt8]) {
        var answer = header
        answer.appendField(3, true)
        send(answer, to: id)
    }

    func canceled(_ follower: Follower, _ reason: WatchAnswer) {
        followers[follower.id] = nil
        if reason.compactRevision != 0 { compactedIDs.insert(follower.id) }
        var answer = reason.header.encoded(revision: reason.header.revision)
        answer.appendField(3, !follower.hasBegun)
        answer.appendField(4, true)
        answer.appendField(5, reason.compactRevision)
        if !reason.reason.isEmpty { answer.appendField(6, always: reason.reason) }
        send(answer, to: follower.hasBegun ? follower.id : -1)
    }

    /// Ends a watcher whose user has lost the permission. As at a member, the stream ends with its last one.
    func denied(_ follower: Follower, _ status: GRPCStatus) {
        guard followers.removeValue(forKey: follower.id) != nil else { return }
        if followers.isEmpty { return end(status) }
        var answer = calls.header.encoded(revision: calls.header.revision)
        answer.appendField(4, true)
        answer.appendField(6, always: Array(status.goText.utf8))
        send(answer, to: follower.id)
    }

    /// `message`: a WatchResponse without an id, which follows: fields may come in any order.
    func send(_ message: [UInt8], to id: Int64) {
        guard call.isOpen else { return }
        guard message.count >= Self.sharedBytesMin else {
            var message = message
            message.appendField(2, id)
            share.spend(onCopying: message.count, in: calls.members.loop.now)
            return calls.send(call, .watch, message)
        }
        var field: [UInt8] = []
        field.appendField(2, id)
        largestMessage = max(largestMessage, message.count)
        share.spend(onCopying: 0, in: calls.members.loop.now)
        calls.metrics.sent(.watch)
        call.send(beginning: [], ofMessage: message.count + field.count)
        call.send(part: message)
        call.send(part: field)
    }

    /// The client has much to read already. Of a connection with much unread, only streams that are read go
    /// on.
    private var hasUnread: Bool {
        call.queuedBytes > Self.waitingMax
            || call.queuedBytes > 1024 && call.queuedBytesOfConnection > 16 * Self.waitingMax
    }

    /// False if the client has to read first, or has had its share of this pass.
    var takesEvents: Bool { call.isOpen && !hasUnread && !share.isSpent(in: calls.members.loop.now) }

    /// Lets a watcher wait until the client takes events again.
    func park(_ follower: Follower) {
        calls.watches.leave(follower)
        guard call.isOpen else { return }
        follower.isParked = true
        parked.append(follower)
        planReturn()
    }

    func end(_ status: GRPCStatus) {
        leave()
        calls.finish(call, .watch, status)
    }

    private func leave() {
        let ended = followers.values.makeIterator()
        followers = [:]
        parked = []
        round = nil
        leave(ended)
    }

    /// Takes watchers from their sources in portions. Until then this object lives, for they refer to it.
    private func leave(_ ended: Dictionary<Int64, Follower>.Values.Iterator) {
        var ended = ended
        for _ in 0..<Self.portion {
            guard let follower = ended.next() else { return }
            calls.watches.leave(follower)
        }
        calls.members.loop.schedule(after: Self.pause) { [self, ended] in leave(ended) }
    }
}
