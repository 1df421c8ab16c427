import Net

/// Closes the connections of one event loop whose certificates a new revocation list names.
final class RevocationWatch {
    private struct Watched {
        unowned let session: TLSSession
        let serials: [[UInt8]]
    }

    private let identity: () -> TLSCredentials
    private var watched: [ObjectIdentifier: Watched] = [:]
    /// The credentials that all of them were last held against.
    private var reviewed: TLSCredentials?
    private var isReviewDue = false

    private static let interval: Duration = .milliseconds(100)

    init(_ identity: @escaping () -> TLSCredentials) { self.identity = identity }

    /// Takes a session whose certificates have these serial numbers. It has to be removed when it is closed.
    func add(_ session: TLSSession, serials: [[UInt8]], on loop: EventLoop) {
        watched[ObjectIdentifier(session)] = Watched(session: session, serials: serials)
        // The list may have changed during its handshake.
        if session.credentials !== reviewed { reviewed = nil }
        planReview(on: loop)
    }

    func remove(_ session: TLSSession) { watched[ObjectIdentifier(session)] = nil }

    private func planReview(on loop: EventLoop) {
        if isReviewDue || watched.isEmpty { return }
        isReviewDue = true
        loop.schedule(after: Self.interval) { [weak self, unowned loop] in
            self?.isReviewDue = false
            self?.review()
            self?.planReview(on: loop)
        }
    }

    private func review() {
        let credentials = identity()
        guard exchange(&reviewed, with: credentials) !== credentials else { return }
        let revoked = watched.values.compactMap { each in
            credentials.revocation(among: each.serials).map { (each.session, $0) }
        }
        for (session, error) in revoked { session.revoke(error) }
    }
}
