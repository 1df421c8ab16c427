import Net
import Scheduling

/// What a connection has received of requests that are no gRPC and are not whole yet.
struct UnfinishedBodies {
    var heldBytes = 0
    /// The size that they will reach, if the client has told it.
    var size: Int?
}

/// Holds back a large body of HTTP/1.1, or a large message of a WebSocket. These have no flow control, so the
/// connection is not read until its memory is reserved.
final class BodyBackpressure {
    let account: ClientAccount
    private unowned let connection: HTTPConnection
    private var claim: RequestClaim?
    private var heldBytes = 0
    private var pace = UploadPace()
    /// True while it is in `ClientLedger.bodies`.
    private var isFollowed = false

    init(_ account: ClientAccount, of connection: HTTPConnection) {
        self.account = account
        self.connection = connection
    }

    var isWaiting: Bool { claim?.state == .waiting }

    /// Has to be called after each read. A body of unknown size counts as one of `sizeMax` bytes.
    func update(_ bodies: UnfinishedBodies, sizeMax: Int) {
        if bodies.heldBytes < heldBytes {
            // TLS may have had the rest of the body when the connection was paused.
            if isWaiting { connection.resumeBody() }
            claim.take()?.end()
        }
        pace.add(max(0, bodies.heldBytes - heldBytes))
        heldBytes = bodies.heldBytes
        claim?.count(arrived: heldBytes)
        guard claim == nil, heldBytes > account.ledger.unreservedBytesMax else { return }
        if !isFollowed { account.ledger.bodies.append(self) }
        isFollowed = true
        let claim = RequestClaim(size: bodies.size ?? sizeMax, for: account.share)
        self.claim = claim
        if claim.reserveAtOnce() { return }
        claim.wait(then: connection.resumeBody)
        account.ledger.loop?.readsLittle = true
        connection.pauseBody()
    }

    /// Ends the claim of a silent client, which queues again with its next bytes. Returns false if no more
    /// ticks are needed.
    func tick() -> Bool {
        pace.tick()
        claim?.tick(pace)
        if claim?.state == .lapsed { claim.take()?.end() }
        isFollowed = claim != nil
        return isFollowed
    }

    func close() {
        claim.take()?.end()
        account.close()
    }
}
