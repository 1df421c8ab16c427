import COpenSSL
import Net

/// Holds what all TLS connections of one event loop and one side share: the source of their credentials, and
/// the memory into which they decrypt. It belongs to the thread of the loop.
@safe package final class TLSContext {
    private let identity: () -> TLSCredentials
    let side: TLSCredentials.Side
    let revocations: RevocationWatch
    /// The type of the BIOs of the sessions of this context.
    let wireMethod = unsafe makeWireMethod()
    /// The buffer into which connections decrypt and from which they encrypt, one connection at a time and
    /// within one call.
    let plain: UnsafeMutableRawBufferPointer

    private var judgements = (since: MonotonicTime(nanoseconds: 0), count: 0)

    private static let judgementsPerSecond = 25
    /// The size of that buffer: several records, each of at most 16 KiB.
    static let plainBytes = 64 * 1024

    /// Reads the credentials now and never again. Throws `material`, with Go's text, when a file cannot be
    /// used.
    package convenience init(_ side: TLSCredentials.Side, _ settings: TLSSettings) throws(TLSError) {
        let credentials = try TLSCredentials(side, settings)
        self.init(side) { credentials }
    }

    /// Uses credentials that are renewed.
    package convenience init(_ identity: TLSIdentity) { self.init(identity.side) { identity.current } }

    /// Asks `identity` for the credentials of each new connection.
    package init(_ side: TLSCredentials.Side, _ identity: @escaping () -> TLSCredentials) {
        self.side = side
        self.identity = identity
        revocations = RevocationWatch(identity)
        unsafe plain = .allocate(byteCount: Self.plainBytes, alignment: 64)
    }

    deinit {
        unsafe BIO_meth_free(wireMethod)
        unsafe plain.deallocate()
    }

    /// Counts that an open connection is judged by renewed credentials. Returns false if it has to wait,
    /// because the event loop has checked enough signatures in this second.
    func admitsJudgement(at now: MonotonicTime) -> Bool {
        if now - judgements.since >= .seconds(1) { judgements = (now, 0) }
        judgements.count += 1
        return judgements.count <= Self.judgementsPerSecond
    }

    /// The credentials for a connection that begins now.
    var credentials: TLSCredentials { identity() }
}
