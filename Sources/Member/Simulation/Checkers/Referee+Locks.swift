import EtcdAPI

/// Checks that a lock never has two holders. A client holds it from the response until it asks to give it up,
/// or until its lease ends. It is known here by its key.
extension Referee {
    func lockWon(by key: Int) {
        lockHolders.append(key)
        checkLock()
    }

    func lockReleased(by key: Int) { lockHolders.removeAll { $0 == key } }

    /// Has to be called after each entry.
    func checkLock() {
        lockHolders.removeAll { model.ttl(of: Key.lease(of: $0)) == nil }
        expect(lockHolders.count <= 1, "the lock has two holders, with the keys \(lockHolders)")
        for key in lockHolders where model.previous(of: key, at: model.revision) == nil {
            fail("the key \(key) of the holder of the lock is gone, although its lease lives")
        }
    }
}

/// Lock and Election make entries of their own, so their meaning is read from their bytes.
extension Operation {
    /// Nil unless the request changes the key of a contender. Its Ranges are left out.
    init?(ofLock request: EqualCalls.Request) {
        if request.field == Int(InternalRaftRequest.Kind.deleteRange.rawValue) {
            guard let key = Self.lockKey(1, in: request.bytes) else { return nil }
            self = .delete(KeySpan(first: key), wantsPrevious: false)
            return
        }
        guard request.field == Int(InternalRaftRequest.Kind.txn.rawValue) else { return nil }
        var transaction = Txn(compares: [], success: [], failure: [])
        var reader = MessageReader(request.bytes)
        while case (let field, .bytes(let bytes))? = reader.next() {
            if field == 1 {
                guard let compare = Self.compare(bytes) else { return nil }
                transaction.compares.append(compare)
            } else if let step = Self.write(bytes) {
                if field == 2 { transaction.success.append(step) } else { transaction.failure.append(step) }
            }
        }
        guard !transaction.success.isEmpty else { return nil }
        self = .transaction(transaction)
    }

    private static func lockKey(_ field: Int, in bytes: ArraySlice<UInt8>) -> Int? {
        MessageReader.bytes(field, in: bytes).flatMap { Key.number($0) }.flatMap {
            Key.locks.contains($0) ? $0 : nil
        }
    }

    /// A Compare {1 result, 2 target, 3 key, 4 version | 5 create_revision | 6 mod_revision}.
    private static func compare(_ bytes: ArraySlice<UInt8>) -> Txn.Compare? {
        guard let key = lockKey(3, in: bytes),
            let relation = Txn.Relation(rawValue: Int(MessageReader.number(1, in: bytes))),
            let target = Txn.Target(rawValue: Int(MessageReader.number(2, in: bytes)))
        else { return nil }
        let number = MessageReader.number(4 + target.rawValue, in: bytes)
        return Txn.Compare(key: key, relation: relation, target: target, number: number)
    }

    /// A RequestOp {2 put {1 key, 2 value, 3 lease, 5 ignore_value}, 3 delete_range {1 key}}.
    private static func write(_ bytes: ArraySlice<UInt8>) -> Txn.Step? {
        if let put = MessageReader.bytes(2, in: bytes), let key = lockKey(1, in: put) {
            if MessageReader.number(5, in: put) != 0 { return .touch(key: key) }
            let value = Array(MessageReader.bytes(2, in: put) ?? [])
            return .put(Put(key: key, value: value, lease: MessageReader.number(3, in: put)))
        }
        let deleted = MessageReader.bytes(3, in: bytes).flatMap { lockKey(1, in: $0) }
        return deleted.map { .delete(KeySpan(first: $0), wantsPrevious: false) }
    }
}
