import EtcdAPI
import Logging
import Net
import Raft
import Replication
import Store
import SwiftProtobuf
import Telemetry
import Wire

/// Revokes expired leases and writes checkpoints while this member leads. One event loop has it.
final class LeaseExpiry {
    /// etcd looks for expired leases every 500 ms. We do so five times as often, with a
    /// fifth of its batch, so that a key outlives its lease by less and revokes come less in bursts.
    static let interval: Duration = .milliseconds(100)

    private let context: ServicesContext
    private let responder: Responder
    private let requests: EngineRequests
    private let leases: LeaseService
    private var due: MonotonicTime
    private var storm = ExpiryStorm()

    init(
        _ context: ServicesContext, _ responder: Responder, _ requests: EngineRequests, _ leases: LeaseService
    ) {
        self.context = context
        self.responder = responder
        self.requests = requests
        self.leases = leases
        due = requests.now + Self.interval
    }

    func tick() {
        guard requests.now >= due else { return }
        due = requests.now.next(after: due, every: Self.interval)
        revokeExpired()
        if context.limits.leaseCheckpoints { checkpointDue() }
    }

    /// Revokes expired leases through the log, at most 100 each 100 ms. Such a revocation must not be
    /// forwarded to another leader, which may have renewed the lease. The lessor returns a lease again if its
    /// revocation is not applied in time.
    private func revokeExpired() {
        let status = context.engine.status
        guard status.leader == context.member else { return }
        let expired = context.lessor.expired(at: context.leaseTime)
        storm.look(found: expired.count, at: requests.now, context.log)
        for lease in expired {
            responder.counters.leasesExpired += 1
            if context.audit != nil { responder.beginAudit(expiryOf: lease) }
            let request = LeaseRevokeRequest.with { $0.id = lease }.encoded
            requests.proposeWhileLeading(status.term, .leaseRevoke, request, .expiry(lease: lease))
        }
    }

    private func checkpointDue() {
        // A renewal needs an entry that resets the checkpoint, and by then an etcd may be back.
        if EtcdRelease(context.membership.servedVersion).has(.leaseCheckpoint) { return }
        let due = context.lessor.dueCheckpoints(at: context.leaseTime)
        if !due.isEmpty { leases.proposeCheckpoints(due) }
    }
}

/// Many leases that expire at once: each 100 ms the leader revokes as many as it may, and more wait.
struct ExpiryStorm {
    private var began: MonotonicTime?
    private var revoked = 0

    /// Takes what one look for expired leases found.
    mutating func look(found: Int, at now: MonotonicTime, _ log: CallLog?) {
        if found == Lessor.expiredBatchMax {
            revoked += found
            if began != nil { return }
            began = now
            log?.write(
                .warning, "many leases expire at once; revoking them takes a while",
                ["revoked-per-second": .stringConvertible(Lessor.expiredBatchMax * 10)])
        } else if let start = began {
            log?.write(
                .info, "the leases that expired at once are being revoked",
                [
                    "leases": .stringConvertible(revoked + found),
                    "took": .stringConvertible(now - start),
                ])
            self = ExpiryStorm()
        }
    }
}
