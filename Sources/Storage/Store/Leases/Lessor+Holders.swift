import Synchronization

/// A client that has granted or renewed a lease at this member. It is neither stored nor replicated.
package final class LeaseHolder: Sendable {
    /// Empty without authentication.
    package let user: [UInt8]
    /// The common name, or empty.
    package let certificate: [UInt8]
    /// The address with the port.
    package let remote: String

    package init(user: [UInt8], certificate: [UInt8], remote: String) {
        (self.user, self.certificate, self.remote) = (user, certificate, remote)
    }
}

extension Lessor {
    package func note(_ holder: LeaseHolder, of id: Int64, at now: Duration) {
        state.withLock { $0.leases[id]?.hold(by: holder, at: now) }
    }

    /// Returns who has last granted or renewed the lease at this member, and how long before `now`.
    package func holder(of id: Int64, at now: Duration) -> (holder: LeaseHolder, age: Duration)? {
        guard let lease = state.withLock({ $0.leases[id] }), let holder = lease.holder else { return nil }
        return (holder, now - .milliseconds(lease.heldAt))
    }

    /// Calls `body` for each lease, without holding a lock for long.
    package func forEachLease(_ body: (LeaseHolder?, _ hasKeys: Bool) -> Void) {
        // A renewal meanwhile copies one shard.
        for (id, lease) in state.withLock({ $0.leases }) { body(lease.holder, keyCount(of: id) > 0) }
    }
}
