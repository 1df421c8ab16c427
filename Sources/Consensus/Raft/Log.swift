/// The replicated log in memory: the entries after `compacted`, and how far each stage has come.
///
///     compacted <= applied <= emitted <= committed <= last
///     compacted <= persisted <= written <= last
///
/// - `compacted`: the position before the first entry still held. `forgotten`, at or before it: the position
///   before the first entry that the WAL may still have.
/// - `applied`: the state machine has applied it. `emitted`: the driver was given it as committed.
///   `committed`: a quorum has it.
/// - `written`: the driver was given it to write. `persisted`: it is durable on this member.
///
/// `applied` may be ahead of `persisted`. While a received snapshot is being installed it lags behind
/// `compacted`; `Node` then holds the snapshot as pending.
struct Log {
    /// `slots[head]` is the entry after `compacted`; the slots before `head` are empty.
    private var slots: [Entry]
    private var head = 0
    /// The sizes of all entries held.
    private(set) var bytes = 0
    /// The sizes of those that are not applied.
    private(set) var unappliedBytes = 0
    /// The sizes of those that are not durable.
    private(set) var unpersistedBytes = 0
    private(set) var forgotten: LogIndex
    private(set) var compacted: EntryID
    private(set) var applied: LogIndex
    private(set) var emitted: LogIndex
    private(set) var committed: LogIndex
    private(set) var persisted: LogIndex
    private(set) var written: LogIndex

    /// A log whose `entries` follow `compacted` without a gap and are durable already.
    init(compacted: EntryID, entries: [Entry], committed: LogIndex, applied: LogIndex) {
        self.compacted = compacted
        forgotten = compacted.index
        slots = entries
        self.applied = applied
        emitted = applied
        self.committed = committed
        let last = entries.last?.index ?? compacted.index
        persisted = last
        written = last
        for entry in entries { bytes += entry.size }
        checkPositions()
        unappliedBytes = bytes(after: applied, through: last)
    }

    var last: LogIndex { LogIndex(compacted.index.rawValue + UInt64(count)) }
    var lastID: EntryID { slots.count > head ? slots[slots.count - 1].id : compacted }
    var first: LogIndex { compacted.index + 1 }
    var count: Int { slots.count - head }
    /// The number of entries and empty slots, for tests of compaction.
    var slotCount: Int { slots.count }

    /// The term of the entry at `index`, nil when it lies outside `compacted...last`.
    func term(at index: LogIndex) -> Term? {
        if index == compacted.index { return compacted.term }
        guard index > compacted.index, index <= last else { return nil }
        return slots[position(of: index)].term
    }

    func contains(_ id: EntryID) -> Bool { term(at: id.index) == id.term }

    /// The entry at `index`; requires `compacted < index <= last`.
    func entry(at index: LogIndex) -> Entry { slots[position(of: index)] }

    /// Entries in `lower...upper`; both inside the log, or `lower == upper + 1` for none.
    func entries(_ lower: LogIndex, through upper: LogIndex) -> ArraySlice<Entry> {
        if lower > upper { return [] }
        invariant(
            upper <= last,
            "Entries were asked for up to index \(upper.rawValue), but the log ends at \(last.rawValue).")
        return slots[position(of: lower)...position(of: upper)]
    }

    /// Entries from `lower` on whose sizes sum to at most `bytesMax`, but at least one if there is one.
    func entries(from lower: LogIndex, bytesMax: Int) -> ArraySlice<Entry> {
        if lower > last { return [] }
        let start = position(of: lower)
        var end = start + 1
        var bytes = slots[start].size
        while end < slots.count {
            bytes += slots[end].size
            if bytes > bytesMax { break }
            end += 1
        }
        return slots[start..<end]
    }

    /// How far entries after `emitted` may be handed out: up to `upper`, at most `bytesMax` of them but the
    /// first when `atLeastOne`, and not past a configuration change. That waits until it is durable.
    func emittable(
        through upper: LogIndex, bytesMax: Int, atLeastOne: Bool
    ) -> (last: LogIndex, bytes: Int, endsAtChange: Bool) {
        invariant(
            upper > emitted && upper <= last,
            "Entries up to index \(upper.rawValue) cannot be handed out: they are out already, or not in "
                + "the log.")
        var bytes = 0
        let start = position(of: emitted + 1)
        for slot in start...position(of: upper) {
            let size = slots[slot].size
            let isForced = atLeastOne && slot == start
            let awaitsDisk = slots[slot].kind != .normal && slots[slot].index > persisted
            if awaitsDisk || (bytes + size > bytesMax && !isForced) {
                return (emitted + UInt64(slot - start), bytes, false)
            }
            bytes += size
            if slots[slot].kind != .normal {
                return (emitted + UInt64(slot - start + 1), bytes, true)
            }
        }
        return (upper, bytes, false)
    }

    /// The sizes of the entries after `lower` through `upper`; both inside the log.
    func bytes(after lower: LogIndex, through upper: LogIndex) -> Int {
        var bytes = 0
        if upper > lower {
            for slot in position(of: lower + 1)...position(of: upper) { bytes += slots[slot].size }
        }
        return bytes
    }

    /// True when a configuration change lies in `(lower, upper]`.
    func hasChange(after lower: LogIndex, through upper: LogIndex) -> Bool {
        if upper <= lower { return false }
        return (position(of: lower + 1)...position(of: upper)).contains { slots[$0].kind != .normal }
    }

    /// The greatest position at or before `id.index` whose term is at most `id.term`; nil: compacted.
    ///
    /// Both sides of a rejected append skip whole terms with it (Raft §5.3, last paragraphs): entries of
    /// a later term than the other side's cannot match there.
    func conflict(at id: EntryID) -> EntryID? {
        var index = min(id.index, last)
        while let term = term(at: index) {
            if term <= id.term { return EntryID(term: term, index: index) }
            index = LogIndex(index.rawValue - 1)
        }
        return nil
    }

    /// Reserves memory for `count` more entries. The buffer still grows by doubling.
    mutating func reserve(_ count: Int) {
        if slots.capacity < slots.count + count {
            slots.reserveCapacity(max(slots.count + count, slots.count * 2))
        }
    }

    /// Requires that `entry` follows `last`.
    mutating func append(_ entry: Entry) {
        invariant(
            entry.index.rawValue == last.rawValue + 1,
            "Entry \(entry.index.rawValue) was appended to a log that ends at \(last.rawValue), which "
                + "leaves a gap.")
        slots.append(entry)
        bytes += entry.size
        unappliedBytes += entry.size
        unpersistedBytes += entry.size
    }

    /// Removes every entry after `index`, written or not; requires `index >= committed`.
    mutating func truncate(after index: LogIndex) {
        invariant(
            index >= committed,
            "Entries after \(index.rawValue) were to be replaced, but those up to \(committed.rawValue) "
                + "are committed.")
        let removed = bytes(after: index, through: last)
        bytes -= removed
        unappliedBytes -= removed
        unpersistedBytes -= min(removed, unpersistedBytes)
        slots.removeLast(Int(last - index))
        written = min(written, index)
        persisted = min(persisted, index)
    }

    mutating func markWritten() { written = last }

    mutating func markPersisted(through index: LogIndex) {
        invariant(
            index <= written,
            "Entries up to index \(index.rawValue) were called durable, but only those up to "
                + "\(written.rawValue) were written.")
        unpersistedBytes = index == last ? 0 : unpersistedBytes - bytes(after: persisted, through: index)
        persisted = max(persisted, index)
    }

    /// Raises the commit position; lower values change nothing. Requires `index <= last`.
    mutating func commit(through index: LogIndex) {
        if index <= committed { return }
        invariant(
            index <= last,
            "Entries up to \(index.rawValue) are committed, but the log ends at \(last.rawValue): it has "
                + "lost entries.")
        committed = index
    }

    mutating func markEmitted(through index: LogIndex) {
        invariant(
            index >= emitted && index <= committed,
            "Entries up to index \(index.rawValue) were handed out that are not committed.")
        emitted = index
    }

    /// Returns the sizes of the entries that were not applied before.
    @discardableResult
    mutating func markApplied(through index: LogIndex) -> Int {
        invariant(
            index <= emitted,
            "Entry \(index.rawValue) was applied, but only those up to \(emitted.rawValue) were handed "
                + "out.")
        let size = bytes(after: max(applied, compacted.index), through: index)
        unappliedBytes -= size
        applied = max(applied, index)
        return size
    }

    mutating func assumeEarlierEntries() { forgotten = LogIndex(0) }

    /// The entries up to `index` are not to be read from the WAL. Those in memory are not affected.
    mutating func forget(through index: LogIndex) { forgotten = max(forgotten, min(index, compacted.index)) }

    /// Drops the entries up to `index`, which must be applied and durable. Earlier positions change nothing.
    ///
    /// Amortised O(1) per entry: empty slots are removed only when they are at least half of all. The data of
    /// an entry is released at once.
    mutating func compact(through index: LogIndex) {
        if index <= compacted.index { return }
        invariant(
            index <= min(applied, persisted),
            "Entries up to index \(index.rawValue) were removed, but only those up to "
                + "\(applied.rawValue) are applied, and up to \(persisted.rawValue) durable.")
        let end = position(of: index) + 1
        bytes -= bytes(after: compacted.index, through: index)
        compacted = slots[end - 1].id
        for slot in head..<end { slots[slot].data = [] }
        head = end
        if head * 2 >= slots.count {
            slots.removeFirst(head)
            head = 0
        }
        checkPositions()
    }

    /// Replaces all entries by the position of a snapshot, which is not installed yet.
    mutating func reset(to id: EntryID) {
        invariant(
            id.index > committed,
            "A snapshot at index \(id.index.rawValue) would replace entries that are committed up to "
                + "\(committed.rawValue).")
        invariant(emitted <= persisted, "A snapshot would keep applied entries from becoming durable.")
        slots = []
        head = 0
        bytes = 0
        (unappliedBytes, unpersistedBytes) = (0, 0)
        forgotten = id.index
        compacted = id
        committed = id.index
        emitted = id.index
        written = id.index
        persisted = id.index
    }

    private func position(of index: LogIndex) -> Int {
        invariant(
            index > compacted.index,
            "Index \(index.rawValue) was asked for, but the log begins behind \(compacted.index.rawValue).")
        return head + Int(index.rawValue - compacted.index.rawValue) - 1
    }

    private func checkPositions() {
        invariant(
            compacted.index <= applied,
            "The log begins behind \(compacted.index.rawValue), but only entries up to "
                + "\(applied.rawValue) are applied.")
        invariant(
            applied <= emitted,
            "Entries are applied up to \(applied.rawValue), but were handed out up to "
                + "\(emitted.rawValue) only.")
        invariant(
            emitted <= committed,
            "Entries were handed out up to \(emitted.rawValue), but are committed up to "
                + "\(committed.rawValue) only.")
        invariant(
            committed <= last,
            "Entries are committed up to \(committed.rawValue), but the log ends at \(last.rawValue).")
    }
}

extension Log {
    /// Checks the invariants that take O(n): indexes have no gap, and terms never fall. For tests and the
    /// simulation.
    func checkInvariants(isRestoring: Bool) {
        if !isRestoring { checkPositions() }
        invariant(
            persisted <= written && written <= last,
            "The log is durable up to \(persisted.rawValue), written to \(written.rawValue) and ends at "
                + "\(last.rawValue).")
        invariant(
            unpersistedBytes == bytes(after: persisted, through: last),
            "The entries that are not durable do not have the \(unpersistedBytes) bytes that are counted.")
        let held = bytes(after: compacted.index, through: last)
        invariant(bytes == held, "The entries in memory have \(held) bytes, but \(bytes) are counted.")
        let unapplied = bytes(after: max(applied, compacted.index), through: last)
        invariant(
            unappliedBytes == unapplied,
            "The entries that are not applied have \(unapplied) bytes, but \(unappliedBytes) are counted.")
        var previous = compacted
        for entry in slots[head...] {
            invariant(
                entry.index.rawValue == previous.index.rawValue + 1,
                "The log has a gap before entry \(entry.index.rawValue).")
            invariant(
                entry.term >= previous.term,
                "Entry \(entry.index.rawValue) has a lower term than the entry before it.")
            previous = entry.id
        }
    }
}

extension Entry {
    /// The size by which the entry counts for the limits of messages and memory: its data and at most the
    /// size of its framing.
    package var size: Int { data.count + 32 }
}
