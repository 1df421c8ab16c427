import EtcdAPI
import MVCC
import Wire

/// Put, DeleteRange and Compaction (docs/protocol/requests.md).
extension StateMachine {
    func applyPut(in bytes: borrowing RawSpan, _ at: Range<Int>, isAwaited: Bool) throws(MVCCError)
        -> Outcome?
    {
        guard let command = decode({ () throws(WireError) in try PutCommand(decoding: bytes, at: at) })
        else { return nil }
        if command.key.isEmpty { return .failure(.keyNotProvided) }
        if alarms.isActive(.corrupt) { return .failure(.corruptCluster) }
        if alarms.isActive(.noSpace) { return .failure(.noSpace) }
        if command.lease != 0, !lessor.exists(id: command.lease) { return .failure(.leaseNotFound) }
        let previous =
            try command.wantsPrevious && isAwaited ? previous(of: bytes.copied(command.key)) : .copied(nil)
        var write = keyspace.beginWrite()
        let stored = try command.keepsSome ? record(of: bytes.copied(command.key), in: write) : nil
        if stored == nil, command.keepsSome { return .failure(.keyNotFound) }
        put(command, in: bytes, over: stored, to: &write)
        let revision = write.revision
        write.commit()
        guard case .copied(let pair) = previous else {
            return deferred(command.previous(in: bytes, at: revision - 1), after: [])
        }
        return .put(revision: revision, previous: pair)
    }

    /// The pair that a write to one key replaces, for its response.
    private enum Previous {
        /// Nil if there is none, or if nobody wants it.
        case copied([UInt8]?)
        /// The event loop of the call reads it, so that later entries do not wait.
        case deferred
    }

    private func previous(of key: [UInt8]) throws(MVCCError) -> Previous {
        let selection = try keyspace.beginWrite().select(KeyRange(key: key))
        defer { selection.release() }
        if selection.matches.isEmpty { return .copied(nil) }
        let isQuick = !isDatabaseCold && Int(selection.matches[0].size) <= previousBytesMax
        // A pair that cannot be read must fail only the response. A replay makes the write without it.
        return (isQuick ? try? selection.record(0) : nil).map(Previous.copied) ?? .deferred
    }

    /// Puts a pair whose conditions were checked. `previous` is the stored pair, if it `keepsSome`.
    func put(
        _ command: PutCommand, in bytes: borrowing RawSpan, over previous: [UInt8]?,
        to write: inout KeyspaceWrite
    ) {
        let key = bytes.extracting(command.key)
        counts.puts += 1
        counts.putBytes += command.key.count + command.value.count
        guard command.keepsSome, let previous,
            let stored = unsafe StoredPair(previous.span.bytes)
        else {
            write.put(key: key, value: bytes.extracting(command.value), lease: command.lease)
            lessor.attach(key, to: command.lease)
            return
        }
        let lease = command.ignoreLease ? stored.lease : command.lease
        if command.ignoreValue {
            unsafe write.put(key: key, value: previous.span.bytes.extracting(stored.value), lease: lease)
        } else {
            write.put(key: key, value: bytes.extracting(command.value), lease: lease)
        }
        lessor.attach(key, to: lease)
    }

    /// The stored KeyValue of a key as the write sees it, or nil if the key does not exist.
    func record(of key: [UInt8], in write: borrowing KeyspaceWrite) throws(MVCCError) -> [UInt8]? {
        let selection = try write.select(KeyRange(key: key))
        defer { selection.release() }
        return selection.matches.isEmpty ? nil : try selection.record(0)
    }

    func applyDeleteRange(
        in bytes: borrowing RawSpan, _ at: Range<Int>, isAwaited: Bool
    ) throws(MVCCError) -> Outcome? {
        guard
            let command = decode({ () throws(WireError) in try DeleteRangeCommand(decoding: bytes, at: at) })
        else { return nil }
        if command.key.isEmpty { return .failure(.keyNotProvided) }
        if alarms.isActive(.corrupt) { return .failure(.corruptCluster) }
        var previous = Previous.copied(nil)
        if command.wantsPrevious, isAwaited {
            previous = command.rangeEnd.isEmpty ? try self.previous(of: command.key) : .deferred
        }
        let deletion = try write { (write) throws(MVCCError) in try delete(command, in: &write) }
        let (revision, deleted) = (keyspace.currentRevision, Int64(deletion.count))
        if case .copied(let pair) = deleted > 0 ? previous : .copied(nil) {
            return .deleteRange(revision: revision, deleted: deleted, previous: pair.map { [$0] } ?? [])
        }
        var outline: [UInt8] = []
        outline.appendField(DeleteRangeResponse.Field.deleted, deleted)
        return deferred(command.previous(at: revision - 1), after: outline)
    }

    func delete(_ command: DeleteRangeCommand, in write: inout KeyspaceWrite) throws(MVCCError) -> Deletion {
        counts.deletes += 1
        let range = KeyRange(key: command.key, rangeEnd: command.rangeEnd)
        let deletion = try write.delete(range)
        for key in deletion.leasedKeys { lessor.detach(key) }
        return deletion
    }

    private func deferred(_ previous: Listing, after outline: [UInt8]) -> Outcome {
        let pin = keyspace.pin(from: previous.query.revision)
        return .deferred(DeferredAnswer(outline: outline, .previous(previous), pin))
    }

    func applyCompaction(in bytes: borrowing RawSpan, _ at: Range<Int>) throws(MVCCError) -> Outcome? {
        guard let numbers = numbers(in: bytes, at) else { return nil }
        if alarms.isActive(.corrupt) { return .failure(.corruptCluster) }
        let revision = numbers[CompactionRequest.Field.revision] ?? 0
        let isPhysical = numbers[CompactionRequest.Field.physical] ?? 0 != 0
        let compacted = self.compacted
        do {
            try keyspace.compact(at: revision, isUrgent: isPhysical, completion: { compacted(revision) })
        } catch {
            guard let refusal = StoreError(error) else { throw error }
            return .failure(refusal)
        }
        events.append(.compacted(revision))
        return .compaction(revision: keyspace.currentRevision, compacted: revision)
    }

    /// Decodes a request of the log. Fields of the wrong wire type are passed over here: earlier releases
    /// let them into the log, and applied such requests.
    func decode<Request>(_ body: () throws(WireError) -> Request) -> Request? {
        do { return try body() } catch { return nil }
    }

    /// The varint fields of a small message, by number; the last of each holds.
    func numbers(in bytes: borrowing RawSpan, _ at: Range<Int>) -> [Int: Int64]? {
        var numbers: [Int: Int64] = [:]
        var cursor = WireCursor(range: at)
        do {
            while let field = try cursor.next(in: bytes) {
                if case .varint(let number) = field.value {
                    numbers[field.number] = Int64(bitPattern: number)
                }
            }
        } catch { return nil }
        return numbers
    }
}

extension PutCommand {
    /// Whether the new pair takes its value or its lease from the one that it replaces.
    var keepsSome: Bool { ignoreValue || ignoreLease }
}
