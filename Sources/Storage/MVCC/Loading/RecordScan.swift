import Backend
import Pacing
import Synchronization

/// Reads every record of bucket `key`, several threads at once, into a pile for each part of the keys.
///
/// The threads take spans of revisions, so the records of a pile are in no order.
final class RecordScan: Sendable {
    typealias Read = @Sendable () throws(BackendError) -> ReadTransaction

    private let read: Read
    private let cuts: KeyCuts
    private let spans: [ClosedRange<Int64>]
    private let count: Int
    private let nextSpan = Atomic(0)
    private let outcome = Mutex(Outcome())
    private let progress: LoadProgress

    /// The results of the threads that have ended.
    struct Outcome {
        /// A pile for each part, of each thread.
        var piles: [[RecordPile]] = []
        var newest: Int64 = 1
        /// The number of records, those without a key too.
        var count = 0
        /// The revisions of the records without a key (`LoadedKeys.blanks`).
        var blanks: [Int64] = []
        /// The errors, each with the span in which it occurred.
        var faults: [(span: Int, error: MVCCError)] = []
    }

    init(_ outline: RecordOutline, _ progress: LoadProgress, _ read: @escaping Read) {
        self.read = read
        self.progress = progress
        cuts = outline.cuts
        spans = outline.spans
        count = outline.count
    }

    /// Returns the results of all threads, or throws the error of the first damaged record.
    func run(threads: Int) throws(MVCCError) -> Outcome {
        beside(threads: threads - 1, { self.work() }) { work() }
        let found = outcome.withLock { $0 }
        if let first = found.faults.min(by: { $0.span < $1.span }) { throw first.error }
        // An earlier copy of a block is sound in itself, but has records that were deleted since.
        guard found.count == count else { throw .recordCount(found: found.count, expected: count) }
        return found
    }

    private func work() {
        var piles = Array(repeating: GrowingPile(), count: cuts.partCount)
        var (recent, newest) = (RecentKeys(records: count), Int64(1))
        var fault: (Int, MVCCError)?
        do throws(BackendError) {
            let transaction = try read()
            while fault == nil {
                let span = nextSpan.wrappingAdd(1, ordering: .relaxed).oldValue
                guard span < spans.count else { break }
                do throws(MVCCError) {
                    newest = max(newest, try scan(spans[span], transaction, into: &piles, &recent))
                } catch {
                    fault = (span, error)
                }
            }
        } catch {
            fault = (0, .backend(error))
        }
        let filled = piles.indices.map { piles[$0].finish() }
        outcome.withLock {
            $0.piles.append(filled)
            $0.newest = max($0.newest, newest)
            if let fault { $0.faults.append(fault) }
        }
    }

    /// Returns the newest revision of the span.
    private func scan(
        _ span: ClosedRange<Int64>, _ transaction: borrowing ReadTransaction, into piles: inout [GrowingPile],
        _ recent: inout RecentKeys
    ) throws(MVCCError) -> Int64 {
        var last: Revision? = nil
        var (count, blanks, isDamaged) = (0, [Int64](), false)
        do throws(BackendError) {
            var cursor = try Cursor(transaction, .key)
            cursor.acceptsDamage = true
            cursor.readsHeads = true
            var found = try unsafe begin(&cursor, at: span.lowerBound)
            while let record = unsafe found {
                guard let key = unsafe RevisionKey(record.key), key.revision.main >= 1,
                    last.map({ $0 < key.revision }) ?? true
                else {
                    isDamaged = true
                    break
                }
                guard key.revision.main <= span.upperBound else { break }
                if unsafe record.value.isEmpty, !key.isTombstone {
                    last = key.revision
                    blanks.append(key.revision.main)
                    unsafe found = try unsafe cursor.next()
                    continue
                }
                let size = unsafe cursor.valueSize(of: record)
                guard let head = unsafe RecordHead(record.value, size: size), unsafe head.agrees(with: key)
                else {
                    isDamaged = true
                    break
                }
                last = key.revision
                let change = unsafe Change(head, at: key, size: size)
                unsafe recent.add(change, head.key, to: &piles[cuts.part(of: head.key)])
                count += 1
                unsafe found = try unsafe cursor.next()
            }
        } catch {
            throw .backend(error)
        }
        if isDamaged { throw .damagedRecord(last ?? Revision(main: span.lowerBound)) }
        progress.add(count)
        outcome.withLock {
            $0.count += count + blanks.count
            $0.blanks += blanks
        }
        return last?.main ?? 1
    }

    /// The first record of a span; of the first span, whatever the bucket begins with.
    private func begin(_ cursor: inout Cursor, at main: Int64) throws(BackendError) -> StoredRecord? {
        if main == 0 { return try unsafe cursor.first() }
        return unsafe try RevisionKey(Revision(main: main)).withBytes { (key) throws(BackendError) in
            try unsafe cursor.seek(key)
        }
    }
}
