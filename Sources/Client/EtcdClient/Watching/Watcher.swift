import EtcdAPI
import HTTP
import Logging
import SwiftProtobuf

/// One watch as its server tells it. When that is lost, the next one is asked to go on behind what has been
/// told.
///
///     asking ──created──▶ telling ──lost──▶ asking (after a pause, at the next endpoint)
///        └───refused or compacted───┴──▶ over
///
/// It has one reader at a time.
package actor Watcher {
    private let transport: Transport
    /// With the revision from which on nothing has been told.
    private var request: WatchCreateRequest
    /// The call's number in the transport; nil: there is none.
    private var call: Int?
    private var hasBegun = false
    private var isOver = false
    /// The messages that have come, the next one last. They are decoded one at a time, because small events
    /// take far more memory once they are decoded.
    private var unread: [[UInt8]] = []
    /// What is not told yet. The outline has only the last event.
    private var waiting: (outline: EtcdAPI.WatchResponse, list: ListMessage)?
    /// Before a lost watch is asked for again.
    private var pause = Transport.pauseMin
    private var isBeingRead = false
    /// Only for a watch that begins behind a revision which the store has had.
    private let endsAtRestore: Bool
    private var lastHeader: ResponseHeader?
    nonisolated let contact = Contact()

    init(_ transport: Transport, _ request: WatchCreateRequest, endsAtRestore: Bool = false) {
        self.endsAtRestore = endsAtRestore
        self.transport = transport
        self.request = request
    }

    deinit {
        guard let call else { return }
        let transport = transport
        Task { await transport.release(call) }
    }

    /// Returns when a server has begun the watch, or ended it at once: nothing that is written later is
    /// missed.
    package func begin() async throws(EtcdError) {
        while !hasBegun, !isOver { try await receive() }
    }

    /// The next message: events, how far there are none, or that the server has ended the watch (`canceled`).
    package func next() async throws(EtcdError) -> EtcdAPI.WatchResponse {
        let (outline, list) = try await nextMessage()
        return outline.canceled || !list.hasSeveral ? outline : try decoded(list.message)
    }

    func nextMessage() async throws(EtcdError) -> (outline: EtcdAPI.WatchResponse, list: ListMessage) {
        if isBeingRead { throw .secondReader }
        isBeingRead = true
        defer { isBeingRead = false }
        while true {
            if let response = waiting.take() { return response }
            if isOver { throw .closed }
            try await receive()
        }
    }

    /// Whether messages have arrived that `next` has not returned yet.
    var hasUnread: Bool {
        get async {
            if waiting != nil || !unread.isEmpty { return true }
            guard let call else { return false }
            return await transport.hasMessages(call)
        }
    }

    /// Asks the server to say how far it is, as a message without events.
    package func askProgress() async {
        guard let call else { return }
        var message = WatchRequest()
        message.progressRequest = WatchProgressRequest()
        await transport.send(encoded(message), to: call)
    }

    private func receive() async throws(EtcdError) {
        if let message = unread.popLast() {
            let list = try ListMessage(message, list: EtcdAPI.WatchResponse.Field.events)
            var response: EtcdAPI.WatchResponse = try decoded(list.outline)
            if endsAtRestore, response.created, !response.canceled {
                response.canceled = await mayBeRestored(response.header)
            }
            if !response.canceled { lastHeader = response.header }
            if try await take(response) { waiting = (response, list) }
            return
        }
        let number: Int
        if let call {
            number = call
        } else {
            do throws(EtcdError) { number = try await open() } catch {
                guard error.isTransient else { throw error }
                return try await rest()
            }
        }
        switch await transport.next(number) {
        case .messages(let messages): unread = messages.reversed()
        case .ended(let status):
            (call, contact.isLost) = (nil, true)
            await transport.release(number)
            let error = EtcdError(status)
            guard await transport.forgetToken(after: status) || error.isTransient || error.code == .internal
            else { throw error }
            transport.logRepetition(of: .watch, after: status)
            try await rest()
        }
    }

    /// Whether the store has another history than the one that was told. A member may also just be behind,
    /// which a linearizable read rules out.
    private func mayBeRestored(_ header: ResponseHeader) async -> Bool {
        if continuesHistory(header) { return false }
        let read = RangeRequest.with { ($0.key, $0.countOnly) = (request.key, true) }
        let time = transport.configuration.timeout
        guard
            let found: RangeResponse = try? decoded(await transport.ask(.range, encoded(read), within: time))
        else { return true }
        if continuesHistory(found.header) { return false }
        transport.configuration.logger?.warning(
            "etcd seems to be restored from a backup, so keys are read again")
        return true
    }

    private func continuesHistory(_ header: ResponseHeader) -> Bool {
        guard header.revision >= request.startRevision - 1 else { return false }
        guard let lastHeader, lastHeader.clusterID != 0 else { return true }
        return header.clusterID == lastHeader.clusterID && header.raftTerm >= lastHeader.raftTerm
    }

    private func open() async throws(EtcdError) -> Int {
        var message = WatchRequest()
        message.createRequest = request
        let number = try await transport.open(.watch, [encoded(message)])
        call = number
        return number
    }

    private func rest() async throws(EtcdError) {
        await transport.rest(pause)
        if Task.isCancelled { throw .cancelled }
        pause = min(pause * 2, Transport.pauseMax)
    }

    /// Notes how far the watch is; false for what is no news to its reader.
    private func take(_ response: EtcdAPI.WatchResponse) async throws(EtcdError) -> Bool {
        pause = Transport.pauseMin
        contact.isLost = response.canceled
        if response.canceled {
            unread = []
            if let call = call.take() { await transport.release(call) }
            if await transport.forgetToken(after: GRPCStatus(cancelReason: response.cancelReason)) {
                return false
            }
            isOver = true
            return true
        }
        let next = response.header.revision + 1
        if response.created {
            hasBegun = true
            if request.startRevision == 0 { request.startRevision = next }
            return false
        }
        if let last = response.events.last {
            // A watch that is lost between fragments repeats their revision, so that none of it is missed.
            request.startRevision = last.kv.modRevision + (response.fragment ? 0 : 1)
        } else {
            request.startRevision = max(request.startRevision, next)
        }
        return true
    }
}

extension GRPCStatus {
    /// A server says why it ends a watch in a text, some with a code in it: `rpc error: code = … desc = …`.
    init(cancelReason text: String) {
        self.init(.unknown, text)
        let parts = text.split(separator: " ", maxSplits: 7).map(String.init)
        guard text.hasPrefix("rpc error: code = "), parts.count == 8, parts[5] == "desc" else { return }
        if let code = GRPCCode.allCases.first(where: { $0.goName == parts[4] }) {
            self = GRPCStatus(code, parts[7])
        }
    }
}

extension EtcdError {
    /// Why a server has ended a watch.
    package init(ending response: EtcdAPI.WatchResponse) {
        if response.compactRevision > 0 {
            self.init(.outOfRange, "etcdserver: mvcc: required revision has been compacted")
        } else if response.cancelReason.isEmpty {
            self.init(.outOfRange, "etcdserver: mvcc: required revision is a future revision")
        } else {
            self.init(GRPCStatus(cancelReason: response.cancelReason))
        }
    }
}
