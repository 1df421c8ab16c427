import Invariants

/// Every key with its live changes, in key order. It says which records a read needs.
///
/// It has no lock of its own; `Keyspace` guards it. Memory: some 60 bytes for a key of 37 bytes with one live
/// change, and 32 bytes for each older change that compaction has not removed yet.
final class KeyIndex {
    private let tree = KeyTree()
    private var histories = Histories()
    /// The records that compactions will delete.
    private(set) var superseded = SupersededRecords()

    var keyCount: Int { tree.count }
    /// Keys whose newest change is no tombstone.
    var liveKeyCount: Int { tree.root.liveCount }
    var olderCount: Int { histories.count }
    /// The memory of all parts in bytes.
    var footprint: Int { tree.pool.footprint + histories.footprint + superseded.footprint }

    private func current(_ payload: Payload) -> Change {
        let flags = payload.subFlags & ~Payload.extended
        let (create, version): (Int64, Int64)
        if payload.isExtended {
            let history = histories[payload.link]
            (create, version) = (history.create, history.version)
        } else {
            (create, version) = (payload.mod - Int64(payload.link), Int64(payload.version))
        }
        return Change(
            main: payload.mod, create: create, version: version, subFlags: flags, size: payload.size)
    }

    /// Sets the newest change of a key. The one before, if there is one, goes into the history.
    private func set(_ payload: Payload, isNew: Bool, to change: Change) {
        let added = (change.isTombstone ? 0 : 1) - (isNew || payload.isTombstone ? 0 : 1)
        tree.noteChange(at: change.main, addingLive: added)
        var link: UInt32? = nil
        if !isNew {
            let old = current(payload)
            storedInvariant(
                old.revision < change.revision,
                "A key's change at revision \(change.revision) was to follow the later one at "
                    + "\(old.revision).")
            superseded.add(old, replacedAt: change.main)
            if payload.isExtended {
                histories.push(old, create: change.create, version: change.version, to: payload.link)
                link = payload.link
            } else {
                link = histories.add(
                    Histories.History(create: change.create, version: change.version, older: .one(old)))
            }
        }
        if change.isTombstone { superseded.add(tombstone: change) }
        store(change, link: link, in: payload)
    }

    /// Removes and returns the records that a compaction at `limit` has to delete. The caller then prunes
    /// their keys.
    func takeSuperseded(through limit: Int64) -> [[SupersededRecords.Item]] {
        superseded.take(through: limit)
    }

    /// `link` is the history slot of an extended payload; without one, a slot is made only if the numbers
    /// do not fit.
    private func store(_ change: Change, link: UInt32?, in payload: Payload) {
        payload.mod = change.main
        payload.size = change.size
        payload.version = UInt32(truncatingIfNeeded: change.version)
        let distance = change.main - change.create
        if link == nil, distance <= Int64(UInt32.max), distance >= 0, change.version <= Int64(UInt32.max) {
            payload.link = UInt32(distance)
            payload.subFlags = change.subFlags
        } else {
            payload.link =
                link
                ?? histories.add(
                    Histories.History(create: change.create, version: change.version, older: .many([])))
            payload.subFlags = change.subFlags | Payload.extended
        }
    }

    /// Adds a put, and returns the numbers for its record.
    ///
    /// 2^29 changes in one write are more keys than a database of 20 GB holds, and no request names as many.
    /// A record is little longer than its request, whose length has 32 bits.
    func put(_ key: UnsafeRawBufferPointer, at revision: Revision, valueSize: Int, lease: Int64)
        -> RecordFields
    {
        invariant(
            revision.sub >= 0 && revision.sub <= Int64(Payload.subMask),
            "The sub revision \(revision.sub) does not fit into the 29 bits that the index has for it.")
        let (payload, isNew) = unsafe tree.findOrInsert(key)
        var fields = RecordFields(
            createRevision: revision.main, modRevision: revision.main, version: 1, lease: lease)
        if !isNew, !payload.isTombstone {
            let old = current(payload)
            fields.createRevision = old.create
            fields.version = old.version + 1
        }
        let size = fields.size(keySize: key.count, valueSize: valueSize)
        let flags = UInt32(revision.sub) | (lease != 0 ? Payload.lease : 0)
        set(
            payload, isNew: isNew,
            to: Change(
                main: revision.main, create: fields.createRevision, version: fields.version, subFlags: flags,
                size: UInt32(size)))
        return fields
    }

    /// Adds the deletion of a key. Returns false, and does nothing, when the key does not exist.
    /// `followsAnother` says that the last use of the index was a deletion, too.
    func delete(_ key: UnsafeRawBufferPointer, at revision: Revision, followsAnother: Bool = false) -> Bool {
        invariant(
            revision.sub >= 0 && revision.sub <= Int64(Payload.subMask),
            "The sub revision \(revision.sub) does not fit into the 29 bits that the index has for it.")
        let near = followsAnother ? unsafe tree.findInLastLeaf(key) : nil
        guard let payload = unsafe near ?? tree.findToChange(key), !payload.isTombstone else { return false }
        set(payload, isNew: false, to: Change(tombstoneAt: revision, keySize: key.count))
        return true
    }

    /// Adds a key when the database is opened. The keys come in order, each once, and the index is not used
    /// otherwise until `restore`.
    func append(
        _ key: UnsafeRawBufferPointer, _ newest: Change, older: [Change], at edge: inout TreeEdge
    ) {
        let payload = unsafe tree.append(key, at: &edge)
        let link =
            older.isEmpty
            ? nil
            : histories.add(
                Histories.History(create: newest.create, version: newest.version, older: OlderChanges(older)))
        store(newest, link: link, in: payload)
    }

    /// Ends the appending of keys, and adds the records of all keys that compactions will delete, in the
    /// order in which they are due.
    func restore(_ superseded: [SupersededRecords.Due]) {
        self.superseded = SupersededRecords(superseded)
        tree.root.summarizeAll()
    }

    /// The newest change before `end`, tombstones included.
    private func newest(_ payload: Payload, before end: Revision) -> Change? {
        let change = current(payload)
        if change.revision < end { return change }
        guard payload.isExtended else { return nil }
        let older = histories[payload.link].older
        let place = KeyIndex.count(of: older) { $0.revision < end }
        return place > 0 ? older[place - 1] : nil
    }

    /// How many of the changes, which are in order, are early enough.
    private static func count(of changes: OlderChanges, where isEarly: (Change) -> Bool) -> Int {
        var (low, high) = (0, changes.count)
        while low < high {
            let middle = (low + high) / 2
            if isEarly(changes[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// The newest change of `key` with main <= `revision`, tombstones included.
    func newest(_ key: UnsafeRawBufferPointer, at revision: Int64) -> Change? {
        unsafe tree.find(key).flatMap { newest($0, before: Revision(main: revision, sub: .max)) }
    }

    /// The match of a slot in the state before `end`; nil when the key does not live there.
    @inline(__always) private func match(_ payload: Payload, before end: Revision) -> Match? {
        let flags = payload.subFlags
        if payload.mod < end.main, flags & (Payload.extended | Payload.tombstone) == 0 {
            return Match(
                createRevision: payload.mod - Int64(payload.link), modRevision: payload.mod,
                version: Int64(payload.version), subFlags: flags, size: payload.size)
        }
        return newest(payload, before: end)?.match
    }

    /// The match of one key at `revision`.
    func match(_ key: UnsafeRawBufferPointer, at revision: Int64) -> Match? {
        unsafe tree.find(key).flatMap { match($0, before: Revision(main: revision, sub: .max)) }
    }

    /// Takes the first step of a walk over `range`.
    @inline(__always) func step(_ walk: inout RangeWalk, _ range: KeyRange, keysMax: Int) {
        if walk.isDone { return }
        guard range.end == .single else { return advance(&walk, keysMax: keysMax) }
        // The buffer does not leave the closure.
        let payload = unsafe range.start.withUnsafeBytes { unsafe tree.find($0) }
        if let payload, let match = match(payload, before: walk.horizon) { walk.foundSingle(match) }
        walk.isDone = true
    }

    /// Walks on over the keys of `walk`, about `keysMax` of them (whole leaves).
    func advance(_ walk: inout RangeWalk, keysMax: Int) {
        let visitedMax = walk.visited + keysMax
        if walk.room > 0, !list(&walk, until: visitedMax) { return }
        walk.isDone = count(tree.root, &walk, hasStart: true, hasEnd: true, until: visitedMax)
    }

    /// Lists matches. Returns true if the list has become full, and the rest of the range is to be counted.
    private func list(_ walk: inout RangeWalk, until visitedMax: Int) -> Bool {
        let horizon = walk.horizon
        var cursor = unsafe walk.position.withUnsafeBytes { unsafe TreeCursor(tree, from: $0) }
        while let (page, ahead) = cursor.nextLeaf(passing: { walk.findsNothing(below: $0) }) {
            let bound = page.count(below: walk.end)
            let slots = ahead.lowerBound..<max(ahead.lowerBound, bound)
            let stop = walk.visit(slots, of: page) { match(page.payload($0), before: horizon) }
            if walk.isSatisfied || stop == slots.upperBound && stop < page.count { break }
            if stop < slots.upperBound {
                walk.move(to: stop, of: page)
                return false
            }
            if !slots.isEmpty, walk.visited >= visitedMax || walk.room == 0 {
                walk.move(behind: page)
                return walk.room == 0
            }
        }
        walk.isDone = true
        return false
    }

    /// Counts the keys of `walk` below a page, in which its position or its end may lie. Subtrees that are
    /// wholly inside and have not changed since its revision are not entered. Returns false if it stopped
    /// early.
    private func count(
        _ page: Page, _ walk: inout RangeWalk, hasStart: Bool, hasEnd: Bool, until visitedMax: Int
    ) -> Bool {
        let hasEnd = hasEnd && walk.end != nil
        walk.visited += 1
        if !hasStart, !hasEnd, page.newest <= walk.revision, page.liveCount <= walk.countLeft {
            walk.count += page.liveCount
            return true
        }
        let first = hasStart ? page.count(below: walk.position) : 0
        let last = max(first, hasEnd ? page.count(below: walk.end) : page.count)
        guard page.isLeaf else {
            // The child before a separator has the keys below it.
            for place in first...last {
                let isWhole = count(
                    page.child(place - 1), &walk, hasStart: hasStart && place == first,
                    hasEnd: hasEnd && place == last, until: visitedMax)
                if !isWhole { return false }
            }
            return true
        }
        let horizon = walk.horizon
        walk.visited += last - first
        for slot in first..<last where match(page.payload(slot), before: horizon) != nil {
            guard walk.countLeft > 0 else {
                walk.move(to: slot, of: page)
                return false
            }
            walk.count += 1
        }
        if hasEnd || first == last || walk.visited < visitedMax { return true }
        walk.move(behind: page)
        return false
    }

    /// Removes the changes of these keys that nobody can read after a compaction at `limit`: those before the
    /// newest one with main <= limit, and that one too if it is a tombstone older than `limit`.
    func prune(_ keys: ArraySlice<[UInt8]>, through limit: Int64) {
        for key in keys {
            unsafe key.withUnsafeBytes { key in
                guard let payload = unsafe tree.find(key), isGone(payload, through: limit) else { return }
                _ = unsafe tree.remove(key)
            }
        }
    }

    /// Prunes one key; answers whether nothing of it is left (its history is freed then).
    private func isGone(_ payload: Payload, through limit: Int64) -> Bool {
        if payload.isExtended {
            let slot = payload.link
            let older = histories[slot].older
            var dropped =
                payload.mod <= limit
                ? older.count : max(0, KeyIndex.count(of: older, where: { $0.main <= limit }) - 1)
            if dropped < older.count, older[dropped].isTombstone, older[dropped].main < limit { dropped += 1 }
            if dropped == older.count {
                let change = current(payload)
                histories.remove(slot)
                store(change, link: nil, in: payload)
            } else if dropped > 0 {
                histories.dropFirst(dropped, of: slot)
            }
        }
        guard payload.isTombstone, payload.mod < limit else { return false }
        if payload.isExtended { histories.remove(payload.link) }
        return true
    }

    /// Calls `body` with each key in order, and with its changes, oldest first.
    func forEach(_ body: (_ key: [UInt8], _ changes: [Change]) -> Void) {
        var (key, changes): ([UInt8], [Change]) = ([], [])
        var cursor = unsafe [UInt8]().withUnsafeBytes { unsafe TreeCursor(tree, from: $0) }
        while let (page, range) = cursor.nextLeaf() {
            for index in range {
                let payload = page.payload(index)
                key.removeAll(keepingCapacity: true)
                page.appendKey(index, to: &key)
                changes.removeAll(keepingCapacity: true)
                if payload.isExtended { changes += histories[payload.link].older }
                changes.append(current(payload))
                body(key, changes)
            }
        }
    }

    /// Returns what the keys from `start` on take, deleted ones too, for about as long as `workMax` short
    /// keys take. It is empty if no key is left.
    func sizes(from start: [UInt8], workMax: Int) -> [KeySize] {
        var (sizes, work) = ([KeySize](), 0)
        var cursor = unsafe start.withUnsafeBytes { unsafe TreeCursor(tree, from: $0) }
        while work < workMax, let (page, range) = cursor.nextLeaf() {
            for index in range where work < workMax {
                let payload = page.payload(index)
                var size = KeySize()
                page.appendKey(index, to: &size.key)
                if payload.isTombstone {
                    size.historyBytes = Int64(payload.size)
                } else {
                    (size.bytes, size.version) = (Int64(payload.size), current(payload).version)
                }
                if payload.isExtended {
                    let older = histories[payload.link].older
                    for change in older { size.historyBytes += Int64(change.size) }
                    work += older.count / 16
                }
                work += 1 + size.key.count / 256
                sizes.append(size)
            }
        }
        return sizes
    }

    /// Ends the process when the tree and the histories contradict themselves or each other.
    func checkInvariants() {
        tree.checkInvariants()
        invariant(tree.root.isSummarized, "A page of the index miscounts the live keys below it.")
        var (slots, older, tombstones) = (0, 0, 0)
        var cursor = unsafe [UInt8]().withUnsafeBytes { unsafe TreeCursor(tree, from: $0) }
        while let (page, range) = cursor.nextLeaf() {
            for index in range {
                if page.payload(index).isTombstone { tombstones += 1 }
                guard page.payload(index).isExtended else { continue }
                let history = histories[page.payload(index).link]
                let revisions = history.older.map(\.revision) + [current(page.payload(index)).revision]
                invariant(
                    zip(revisions, revisions.dropFirst()).allSatisfy { $0 < $1 },
                    "The revisions in the history of a key do not ascend.")
                slots += 1
                older += history.older.count
            }
        }
        invariant(
            slots == histories.slotsInUse && older == histories.count,
            "Some histories belong to no key of the index, or to two.")
        invariant(
            superseded.count <= older + tombstones,
            "The queue of superseded records holds more than the index has, so a needed one would be "
                + "deleted.")
    }
}
