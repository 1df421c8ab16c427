import EtcdAPI
import FoundationEssentials
import HTTP
import SwiftProtobuf
import Wire

/// Sends a copy of the database in blobs of 32 KiB, then one message whose blob is the SHA-256 of all
/// of them.
///
/// At most a few blobs are queued: more are taken when the connection has room.
final class SnapshotStream: GRPCHandler {
    /// What the call reserves before the copy is begun: the queue, the waiting blobs, and a blob in the hands
    /// of each side. It is below the floor of a client, whose other calls therefore never wait for one
    /// backup.
    static let workingBytes = queuedBytesMax + (SnapshotCopy.blobsMax + 2) * SnapshotCopy.blobBytes
    private static let queuedBytesMax = 8 * SnapshotCopy.blobBytes
    private static let digestBytes = 32

    private let responder: Responder
    private let call: GRPCCall
    private let copy: SnapshotCopy
    private let version: String
    private let waitForWriter: (SnapshotStream) -> Void
    /// Bytes of the database that were not sent yet.
    private var remaining: UInt64
    private var isOver = false
    private var isConfirmed = true

    /// `size` does not count the SHA-256. Whoever is told `waitForWriter` calls `fill` when the copy wakes
    /// its reader.
    init(
        _ responder: Responder, _ call: GRPCCall, _ copy: SnapshotCopy, size: UInt64, version: String,
        waitForWriter: @escaping (SnapshotStream) -> Void
    ) {
        self.responder = responder
        self.call = call
        self.copy = copy
        self.version = version
        self.waitForWriter = waitForWriter
        remaining = size
    }

    /// The call owns the stream from here on.
    func start(isConfirmed: Bool) {
        self.isConfirmed = isConfirmed
        call.handler = self
        fill()
    }

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {}
    func halfClosed(_ call: GRPCCall) {}
    func drained(_ call: GRPCCall) { fill() }

    func cancelled(_ call: GRPCCall) {
        isOver = true
        copy.cancel()
        responder.cancelled(call, .snapshot)
    }

    func fill() {
        // The connection counts what is queued.
        defer { call.reserveAnswer(bytes: Self.workingBytes - call.queuedBytes) }
        while !isOver, call.isOpen, call.queuedBytes < Self.queuedBytesMax {
            let count = min(UInt64(SnapshotCopy.blobBytes), remaining)
            switch copy.next(count: count > 0 ? Int(count) : Self.digestBytes) {
            case .blob(let blob):
                remaining -= count
                send(blob)
                guard count == 0 else { continue }
                responder.context.backedUp()
                finish(.ok)
            case .notYet: return waitForWriter(self)
            case .failed(let text): finish(GRPCStatus(.unknown, text))
            }
        }
    }

    private func send(_ blob: [UInt8]) {
        var message = SnapshotResponse.with {
            $0.remainingBytes = remaining
            $0.blob = Data(blob)
            $0.version = version
        }.encoded
        message.appendField(SnapshotResponse.unconfirmedNumber, !isConfirmed)
        responder.send(call, .snapshot, message)
    }

    private func finish(_ status: GRPCStatus) {
        isOver = true
        copy.cancel()
        responder.finish(call, .snapshot, status)
    }
}
