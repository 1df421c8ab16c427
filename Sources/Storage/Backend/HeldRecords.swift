import Invariants

/// The records of bucket `key` as of one commit, for a walk that may take minutes.
///
/// One read transaction for all that time would keep every page that is freed meanwhile from being reused,
/// and a defragmented file from being closed. But records never change, and new ones come behind the last.
/// So short transactions copy them portion by portion, and only the deletion of those that are still to be
/// read has to wait (`RecordHolds`). One thread at a time may use this.
package final class HeldRecords {
    /// Returns whether the walk goes on. The spans end with the call. No transaction is open during it.
    package typealias Visitor = (
        _ key: borrowing RawSpan, _ value: borrowing RawSpan, _ valueSize: Int, _ checksum: UInt32
    ) -> Bool

    /// Which of the records that a walk has passed are never read again.
    package enum Release {
        case nothing, all
        case through([UInt8])
    }

    /// A transaction ends with the record that reaches one of these.
    private static let portion = (size: 512 << 10, count: 1024)

    private let environment: Environment
    private let hold: Int
    /// The key of the last record, which is empty if there is none.
    private var end: [UInt8] = []
    private var released: [UInt8] = []
    /// Nil in format 1.
    private var totals: Ledger.Totals?
    /// The one transaction of a tool. A member in another process may write, and knows nothing of its holds.
    private var kept: ReadTransaction?
    package private(set) var count = 0

    /// Holds all records. It may wait for a commit, so the caller must hold no lock. `open` comes next.
    package init(of environment: Environment) {
        self.environment = environment
        hold = environment.holds.add()
    }

    deinit { environment.holds.remove(hold) }

    /// The sum of the checksums of all records; 0 in format 1.
    package var checksumSum: UInt64 { totals?.sum ?? 0 }

    /// Whether a walk from the beginning is still possible.
    package var isWhole: Bool { released.isEmpty }

    /// Chooses the newest commit, and calls `look` with a view of it.
    package func open(
        _ look: (borrowing ReadTransaction) throws(BackendError) -> Void = { _ in }
    ) throws(BackendError) {
        let transaction = try read()
        end = try transaction.lastRevisionKey() ?? []
        count = try transaction.count(.key)
        totals = transaction.generation.format == .checked ? try transaction.ledger()[.key] : nil
        environment.holds.narrow(hold, above: [], through: end)
        try look(transaction)
        keepIfShared(transaction)
    }

    /// Lets the records up to this key be deleted.
    package func release(through key: [UInt8]) {
        guard released.lexicographicallyPrecedes(key) else { return }
        released = key
        environment.holds.narrow(hold, above: key, through: end)
    }

    /// Calls `body` with each record whose key is above `floor`, and with that `depth` of its value.
    ///
    /// The chain of blocks shows a missing record in any walk. A walk from the beginning is also compared
    /// with the totals of the bucket; after another the caller does that, with `count` and `checksumSum`.
    package func forEach(
        above floor: [UInt8]? = nil, depth: ValueDepth = .whole, releasing release: Release, _ body: Visitor
    ) throws(BackendError) {
        var place = floor ?? []
        invariant(!place.lexicographicallyPrecedes(released), "A walk asks for records that were released.")
        var copies = RecordCopies()
        var found = Ledger.Totals()
        while place.lexicographicallyPrecedes(end) {
            copies.removeAll()
            let transaction = try read()
            try copy(above: place, in: transaction, depth: depth, into: &copies, &found)
            keepIfShared(transaction)
            // The last record is held, so it cannot be missing from a sound file.
            guard copies.count > 0 else { throw environment.watch.report(offset: 0) }
            place = copies.lastKey
            switch release {
            case .nothing: break
            case .all: self.release(through: place)
            case .through(let key): self.release(through: key.lexicographicallyPrecedes(place) ? key : place)
            }
            guard copies.forEach(body) else { return }
        }
        if floor == nil, let totals, totals != found { throw environment.watch.report(offset: 0) }
    }

    private func read() throws(BackendError) -> ReadTransaction {
        if let transaction = kept.take() { return transaction }
        return try ReadTransaction(environment.holds.generation(of: hold, in: environment))
    }

    private func keepIfShared(_ transaction: consuming ReadTransaction) {
        if !transaction.generation.isReserving { kept = consume transaction }
    }

    private func copy(
        above place: [UInt8], in transaction: borrowing ReadTransaction, depth: ValueDepth,
        into copies: inout RecordCopies, _ found: inout Ledger.Totals
    ) throws(BackendError) {
        // No key lies between the place and this one.
        let first = place + [0]
        let hasValues = depth != .none
        var prefetch = WalkPrefetch(hasValues: hasValues)
        unsafe first.withUnsafeBytes { unsafe prefetch.reached($0, in: transaction) }
        var cursor = try Cursor(transaction, .key)
        cursor.readsHeads = depth != .whole
        var next = try unsafe first.withBuffer { (key) throws(BackendError) in try unsafe cursor.seek(key) }
        while let record = unsafe next {
            let order = unsafe end.withUnsafeBytes { unsafe record.key.order(to: $0) }
            if order > 0 { break }
            unsafe copies.append(record, valueSize: cursor.valueSize(of: record), hasValue: hasValues)
            unsafe found.add(record.checksum)
            if order == 0 || copies.size >= Self.portion.size || copies.count >= Self.portion.count { break }
            unsafe prefetch.reached(record.key, in: transaction)
            unsafe next = try unsafe hasValues ? cursor.next() : cursor.skim()
        }
    }
}

extension ReadTransaction {
    borrowing func lastRevisionKey() throws(BackendError) -> [UInt8]? {
        var cursor = try Cursor(self, .key)
        cursor.acceptsDamage = true
        return try unsafe cursor.last().map { unsafe Array($0.key) }
    }
}
