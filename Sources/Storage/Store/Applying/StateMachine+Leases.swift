import Backend
import EtcdAPI
import MVCC
import Wire

/// Leases (docs/protocol/leases.md). Their records go into bucket `lease` with the entry that changed them.
extension StateMachine {
    func applyLeaseGrant(in bytes: borrowing RawSpan, _ at: Range<Int>, at now: Duration) -> Outcome? {
        guard let numbers = numbers(in: bytes, at) else { return nil }
        if alarms.isActive(.corrupt) { return .failure(.corruptCluster) }
        if alarms.isActive(.noSpace) { return .failure(.noSpace) }
        var ttl = numbers[LeaseGrantRequest.Field.ttl] ?? 0
        if ttl > Lessor.ttlMax, follows(.longLease) { ttl = Lessor.ttlMax }
        do {
            let record = try lessor.grant(id: numbers[LeaseGrantRequest.Field.id] ?? 0, ttl: ttl, at: now)
            store(record)
            counts.grantedTTLs.append(record.ttl)
            return .leaseGrant(revision: keyspace.currentRevision, id: record.id, ttl: record.ttl)
        } catch {
            return .failure(error)
        }
    }

    /// All keys of the lease go in one revision, in the order of the keys.
    func applyLeaseRevoke(in bytes: borrowing RawSpan, _ at: Range<Int>) -> Outcome? {
        guard let numbers = numbers(in: bytes, at) else { return nil }
        if alarms.isActive(.corrupt) { return .failure(.corruptCluster) }
        let id = numbers[LeaseRevokeRequest.Field.id] ?? 0
        let keys: [[UInt8]]
        do { keys = try lessor.revoke(id: id) } catch { return .failure(error) }
        var write = keyspace.beginWrite()
        // Every put and every deletion of a key tells the lessor (`attach`, `detach`).
        let lived = write.delete(keys: keys)
        storedInvariant(
            lived == keys.count, "Only \(lived) of the \(keys.count) keys of lease \(id) are in the keyspace."
        )
        counts.deletes += keys.count
        counts.leasesRevoked += 1
        write.commit()
        changes.append(BucketChange(.lease, key: LeaseRecord.bucketKey(id), value: nil))
        return .leaseRevoke(revision: keyspace.currentRevision)
    }

    /// Checkpoints are always stored, so that the remaining time outlasts a restart.
    func applyLeaseCheckpoint(in bytes: borrowing RawSpan, _ at: Range<Int>, at now: Duration) -> Outcome? {
        var cursor = WireCursor(range: at)
        do {
            while let field = try cursor.next(in: bytes) {
                guard field.number == LeaseCheckpointRequest.Field.checkpoints,
                    case .bytes(let checkpoint) = field.value,
                    let numbers = numbers(in: bytes, checkpoint)
                else { continue }
                let record = lessor.checkpoint(
                    id: numbers[LeaseCheckpoint.Field.id] ?? 0,
                    remainingTTL: numbers[LeaseCheckpoint.Field.remainingTTL] ?? 0, at: now)
                if let record { store(record) }
            }
        } catch { return nil }
        return .leaseCheckpoint(revision: keyspace.currentRevision)
    }

    func store(_ record: LeaseRecord) {
        changes.append(BucketChange(.lease, key: record.bucketKey, value: record.encoded))
    }
}
