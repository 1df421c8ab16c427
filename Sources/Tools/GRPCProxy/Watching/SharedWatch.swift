import EtcdAPI
import EtcdClient
import HTTP
import Invariants
import Net
import Wire

/// One watch of the cluster and all who follow it.
///
/// 1. Every follower has been told of all events below `next` that are its own to know (`Follower.next`).
/// 2. `next` moves only behind a whole revision: a watch that is lost begins there again, and nobody sees
///    an event twice.
/// 3. A follower whose client reads too slowly, or has had its share of a pass, leaves. It comes back with
///    its own `next`.
/// 4. A stream at a member that does not serve stays until one at another member has gone on. That may have
///    compacted the revisions which the first would still send when it recovers.
final class SharedWatch: StayingHandler {
    private unowned let watches: SharedWatches
    let subject: WatchSubject
    /// The first revision that was not told; 0: the watch begins with whatever is new.
    private(set) var next: Int64
    private(set) var followers: [Follower] = []
    /// The cluster has taken the watch.
    private(set) var hasBegun = false
    private var header = AnswerHeader()
    private var call: GRPCClientCall?
    /// The stream that is to replace `call`. It has told the followers nothing yet.
    private var successor: GRPCClientCall?
    private var pause = pauseMin
    /// Who wants to know how far the watch is, and since when the cluster is asked.
    private var askers: [ObjectIdentifier: ClientWatches] = [:]
    private var asked: MonotonicTime?
    /// Followers have a part of a revision only.
    private(set) var isWithinRevision = false

    private static let pauseMin: Duration = .milliseconds(25)
    private static let pauseMax: Duration = .seconds(1)

    init(_ watches: SharedWatches, _ subject: WatchSubject, from start: Int64) {
        self.watches = watches
        self.subject = subject
        next = start
    }

    func open() {
        guard !followers.isEmpty else { return }
        call = openStream()
    }

    private func openStream() -> GRPCClientCall {
        let call = watches.members.open(.watch, as: subject.caller, self)
        call.send(subject.creation(from: next))
        return call
    }

    func stays(_ call: GRPCClientCall) -> Bool {
        guard call === self.call, hasBegun, !isWithinRevision else { return false }
        trySuccessor(of: call, after: .zero)
        return true
    }

    private func trySuccessor(of call: GRPCClientCall, after pause: Duration) {
        watches.members.loop.schedule(after: pause) { [self] in
            if call === self.call, successor == nil, !isWithinRevision { successor = openStream() }
        }
    }

    /// Returns whether the successor has taken over with this response.
    private func isReplaced(by answer: WatchAnswer) -> Bool {
        if answer.isCanceled {
            cancel(successor.take())
        } else if answer.isCreated {
            // A compaction is told only after this. Progress proves that there was none.
            successor?.send(Self.progressRequest)
        } else {
            cancel(exchange(&call, with: successor.take()))
            return true
        }
        return false
    }

    private func cancel(_ stream: GRPCClientCall?) {
        if let stream { watches.members.cancellations.cancel(stream: stream) }
    }

    // Followers.

    func add(_ follower: Follower) {
        follower.place = followers.count
        followers.append(follower)
        follower.source = self
        if hasBegun, !follower.hasBegun { begin(follower, at: watches.revision) }
    }

    func remove(_ follower: Follower) {
        let last = followers.removeLast()
        if last !== follower {
            last.place = follower.place
            followers[last.place] = last
        }
        follower.next = max(follower.next, next)
        follower.source = nil
        if followers.isEmpty { close() }
    }

    /// Takes over all who follow `other`, which is as far as this one.
    func absorb(_ other: SharedWatch) {
        invariant(
            other.next == next && hasBegun,
            "Two watches were merged that are at different revisions, so watchers would miss events.")
        let moved = other.followers
        other.followers = []
        other.close()
        for follower in moved { add(follower) }
    }

    private func close() {
        watches.forget(self)
        cancel(call.take())
        cancel(successor.take())
    }

    private func begin(_ follower: Follower, at revision: Int64) {
        follower.hasBegun = true
        if follower.next == 0 { follower.next = revision + 1 }
        follower.client.created(follower.id, header.encoded(revision: revision))
    }

    // Progress.

    /// Tells `client` how far the watch is, if the cluster says it: it does not while it is behind itself.
    func askProgress(for client: ClientWatches) {
        askers[ObjectIdentifier(client)] = client
        let now = watches.members.loop.now
        if let asked, now - asked < Self.progressInterval { return }
        asked = now
        call?.send(Self.progressRequest)
    }

    private static var progressRequest: [UInt8] {
        var request: [UInt8] = []
        request.appendField(3, always: [UInt8]())
        return request
    }

    /// Whoever asks sooner shares the answer.
    static let progressInterval: Duration = .milliseconds(50)

    // From the cluster.

    func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) {
        guard call === self.call || call === successor else { return }
        do {
            let answer = try WatchAnswer(bytes)
            if call === successor, !isReplaced(by: answer) { return }
            if !answer.events.isEmpty, let outrun = successor.take() {
                cancel(outrun)
                trySuccessor(of: call, after: Self.pauseMax)
            }
            pause = Self.pauseMin
            watches.heard(answer.header)
            if answer.header.revision > 0 { header = answer.header }
            if answer.isCanceled {
                canceled(answer)
            } else if answer.isCreated {
                created()
            } else if answer.events.isEmpty {
                progressed(answer)
            } else {
                try tell(answer, bytes)
            }
        } catch {
            call.cancel()
        }
    }

    private func created() {
        if hasBegun { return }  // and was lost, and has begun again
        hasBegun = true
        if next == 0 { next = header.revision + 1 }
        for follower in followers where !follower.hasBegun { begin(follower, at: header.revision) }
    }

    private func canceled(_ answer: WatchAnswer) {
        for follower in dropFollowers() {
            // One that has joined for later events needs none of the history that is gone.
            let isSpared = answer.compactRevision > next && follower.next >= answer.compactRevision
            if isSpared, !isWithinRevision {
                watches.join(follower)
            } else {
                follower.client.canceled(follower, answer)
            }
        }
    }

    private func dropFollowers() -> [Follower] {
        let ended = followers
        followers = []
        close()
        watches.dropped(ended.count)
        for follower in ended { follower.source = nil }
        return ended
    }

    /// Nothing has happened to the keys up to the revision of the header.
    private func progressed(_ answer: WatchAnswer) {
        next = max(next, answer.header.revision + 1)
        if answer.id == -1 {
            let asked = askers
            askers = [:]
            self.asked = nil
            for client in asked.values { client.progressed(self, answer.header) }
        } else {
            for follower in followers
            where follower.notifiesProgress && follower.next <= next && follower.client.takesEvents {
                follower.client.send(answer.header.encoded(revision: answer.header.revision), to: follower.id)
            }
        }
        watches.mergeInto(self)
    }

    private func tell(_ answer: WatchAnswer, _ bytes: borrowing RawSpan) throws {
        var revisions: [Int64] = []
        for event in answer.events { revisions.append(try WatchAnswer.revision(bytes, ofEvent: event)) }
        let whole = try message(answer, answer.events[...], bytes)
        for follower in followers {
            if follower.next > revisions[revisions.count - 1] { continue }
            if !isWithinRevision, !follower.client.takesEvents {
                // `next` may be long past, and compacted by now.
                follower.next = max(follower.next, revisions[0])
                follower.client.park(follower)
            } else if follower.next <= revisions[0] {
                follower.client.send(whole, to: follower.id)
            } else if let start = revisions.firstIndex(where: { $0 >= follower.next }) {
                follower.client.send(try message(answer, answer.events[start...], bytes), to: follower.id)
            }
        }
        watches.told(followers.count)
        isWithinRevision = answer.isFragment
        if isWithinRevision { return }
        next = max(next, revisions[revisions.count - 1] + 1)
        if !followers.isEmpty { watches.mergeInto(self) }
    }

    /// The answer with these of its events, for any watcher: without an id.
    private func message(
        _ answer: WatchAnswer, _ events: ArraySlice<Range<Int>>, _ bytes: borrowing RawSpan
    ) throws -> [UInt8] {
        var message = answer.header.encoded(revision: answer.header.revision)
        message.appendField(7, answer.isFragment)
        for event in events { message.appendField(11, always: bytes.extracting(event)) }
        guard let namespace = watches.namespace else { return message }
        // The span lives no longer than this call.
        return unsafe try namespace.leaving(.watchAnswer, message.span.bytes)
    }

    func ended(_ call: GRPCClientCall, _ status: GRPCStatus) {
        if call === successor {
            successor = nil
            if let staying = self.call { trySuccessor(of: staying, after: Self.pauseMax) }
        }
        guard call === self.call else { return }
        self.call = nil
        cancel(successor.take())
        if status.code == .permissionDenied, !isWithinRevision {
            for follower in dropFollowers() { follower.client.denied(follower, status) }
            return
        }
        // Only the client can log in.
        let isLost = [.unavailable, .internal, .ok].contains(status.code) && status != .needsLogin
        // Who has half of a revision has to begin again by himself.
        if !isLost || isWithinRevision || status.isLeaderless && subject.caller.requiresLeader {
            let clients = followers.map(\.client)
            // Followers leave in portions, and no new one may come meanwhile.
            watches.forget(self)
            for client in clients { client.end(status) }
            return
        }
        watches.members.loop.schedule(after: pause) { [self] in if self.call == nil { open() } }
        pause = min(pause * 2, Self.pauseMax)
    }
}

extension AnswerHeader {
    /// The field of an answer, for another revision.
    func encoded(revision: Int64) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.appendResponseHeader(identity: identity, revision: revision, raftTerm: term)
        return bytes
    }
}
