import Backend

/// The tail and the transaction that a reader took while it held the lock.
struct View: ~Copyable {
    let tail: PendingTail
    private var transaction: ReadTransaction?

    /// Called under the lock of the keyspace. It takes the tail first, then the transaction.
    init(
        _ keyspace: Keyspace, isStored: Bool = true, _ claim: ReaderClaim = .ordinary
    ) throws(MVCCError) {
        let tail = keyspace.tail
        let transaction: ReadTransaction?
        do throws(BackendError) {
            transaction = isStored ? try keyspace.environment.read(claim) : nil
        } catch {
            throw .backend(error)
        }
        self.init(tail, transaction)
    }

    private init(_ tail: PendingTail, _ transaction: consuming ReadTransaction?) {
        self.tail = tail
        self.transaction = transaction
    }

    mutating func takeTransaction() -> ReadTransaction? { transaction.take() }
}
