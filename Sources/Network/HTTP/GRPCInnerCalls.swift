import Net
import Scheduling

/// Reads the answers of a call that came from within the process.
package protocol GRPCReplyReader: AnyObject {
    /// The call has queued a message or ended: look at `popReply` and `outcome`, now or later. Comes from
    /// within the application's verbs.
    func spoke(_ call: GRPCCall)
    /// Called when `GRPCCall.hasBacklog` has become false, so that the client may send again.
    func backlogEnded()
    /// These two serve `GRPCCall.send(beginning:ofMessage:textSize:)`.
    func textSize(ofElements bytes: [UInt8]) -> Int
    func expectParts(textSize: Int?)
}

extension GRPCReplyReader {
    package func backlogEnded() {}
    package func textSize(ofElements bytes: [UInt8]) -> Int { 0 }
    package func expectParts(textSize: Int?) {}
}

/// One message of an answer.
package enum GRPCReply {
    case bytes([UInt8])
    /// Made as it is read; whoever takes it calls `released` when done.
    case source(any MessageSource)
    /// The next bytes of a message that comes in parts. The first part begins with gRPC's prefix.
    case part([UInt8])
}

extension MessageSource {
    /// Up to `count` of the next bytes; none when the source has failed.
    package func read(upTo count: Int) -> [UInt8] {
        unsafe [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
            unsafe filled = fill(
                UnsafeMutableRawBufferPointer(rebasing: UnsafeMutableRawBufferPointer(buffer)[..<count]))
        }
    }
}

/// Where a call without a stream comes from.
final class GRPCInnerOrigin {
    let peer: SocketAddress
    /// The common name of the client's certificate.
    let commonName: [UInt8]?
    /// Until the call is let go.
    var reader: (any GRPCReplyReader)?
    let account: ClientAccount?
    /// The same, unless that is the account of a connection, which counts the bytes and closes it.
    let ownAccount: ClientAccount?
    /// The memory of the queued answers.
    var unread: Reservation?
    /// The connection over which the reader passes the answer on.
    var host: (any SessionHost)?

    init(
        peer: SocketAddress, commonName: [UInt8]?, reader: any GRPCReplyReader,
        account shared: ClientAccount?,
        _ ledger: ClientLedger?
    ) {
        ownAccount = shared == nil ? ledger?.open(remote: peer.description, commonName: nil) : nil
        account = shared ?? ownAccount
        self.peer = peer
        self.commonName = commonName
        self.reader = reader
        if let account { unread = Reservation(0, of: .answers, for: account.share) }
    }
}

/// Opens calls of an application from within its event loop, without a connection. The application sees no
/// difference to other calls. There is one object per loop.
///
/// The answers wait in the queue of the call, as they do for a client's window. A slow reader is treated like
/// a slow client, and `drained` is called as usual.
package final class GRPCInnerCalls {
    private let configuration: HTTPConfiguration
    private let application: any GRPCApplication
    private var number = SessionNumber()
    private var count: UInt32 = 0

    package init(configuration: HTTPConfiguration, application: any GRPCApplication) {
        self.configuration = configuration
        self.application = application
    }

    /// Opens a call. `route` is a place of `GRPCRoutes`; of `metadata` only the configured keys are kept.
    /// The call may have ended when it is returned. `reader` is held until `letGo`. `responder` is where
    /// the answer goes.
    package func open(
        route: Int, metadata: [(key: String, value: [UInt8])], peer: SocketAddress,
        commonName: [UInt8]? = nil, responder: WebResponder? = nil, reader: any GRPCReplyReader
    ) -> GRPCCall {
        var block = MetadataBlock(keys: configuration.metadataKeys)
        for (key, value) in metadata { block.append(key, value) }
        if count == .max {
            number = SessionNumber()
            count = 0
        }
        count += 1
        let origin = GRPCInnerOrigin(
            peer: peer, commonName: commonName, reader: reader, account: responder?.account,
            application.clients)
        origin.host = responder?.host
        origin.ownAccount?.host = origin.host
        let call = GRPCCall(origin, id: number.id(ofCall: count), route: route, metadata: block)
        application.opened(call)
        return call
    }

    /// As `GRPCApplication.offload`.
    package func offload<Value: Sendable>(
        for call: GRPCCall, holding bytes: Int, refused: ((GRPCStatus) -> Void)? = nil,
        _ work: @escaping @Sendable () -> Value, then: @escaping (Value) -> Void
    ) { application.offload(for: call, holding: bytes, refused: refused, work, then: then) }
}

/// The client's side of a call from within the process.
extension GRPCCall {
    /// Sends one message.
    package func deliver(_ message: borrowing RawSpan) {
        inner?.ownAccount?.usage.receivedBytes += message.byteCount
        offer(message)
    }

    /// How the call ended; behind what is still queued.
    package var outcome: GRPCStatus? { isOpen ? nil : status }

    /// Nothing waits to be read.
    package var isRead: Bool { outbound.isEmpty }

    /// Takes the next message. The application may send more from within.
    package func popReply() -> GRPCReply? {
        let before = outbound.byteCount
        guard let reply = outbound.popFirst() else { return nil }
        inner?.ownAccount?.usage.sentBytes += before - outbound.byteCount
        inner?.unread?.resize(to: outbound.heldBytes)
        if isAboveLowWater, outbound.byteCount < HTTPLimits.innerLowWaterBytes {
            isAboveLowWater = false
            if isOpen { drained() }
        }
        return reply
    }

    /// Its client has stopped waiting.
    package func expire() {
        outbound.removeAll()
        endAtDeadline()
    }

    /// Releases the call, whose reader gets no more events. A call that is still open is cancelled.
    package func letGo() {
        forgetReader()
        outbound.removeAll()
        abort(GRPCStatus(.cancelled, "context canceled"))
        answerMemory = nil
        shortAnswerMemory = nil
        inner?.unread = nil
        inner?.ownAccount?.close()
    }
}
