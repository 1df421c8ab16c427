/// A walk over a range of keys at one revision, in steps, and what it found.
struct RangeWalk {
    /// Where the next step begins.
    var position: [UInt8]
    /// The key the range ends before, nil for none (and for a range of one key, which is not walked).
    let end: [UInt8]?
    let revision: Int64
    /// The first change that the walk does not see. It belongs to the write after `revision`.
    let horizon: Revision
    var options: SelectionOptions
    var isDone = false
    /// Keys and pages that were looked at.
    var visited = 0

    /// Keys that live in the range.
    var count = 0
    private(set) var matches: MatchList
    /// Bytes of their records in a message, each a field.
    private(set) var fieldBytes = 0
    /// The keys of the matches one after the other, and where each ends.
    private(set) var keys: [UInt8] = []
    private(set) var keyEnds: [Int] = []

    init(range: KeyRange, revision: Int64, changes: Int64 = 0, options: SelectionOptions) {
        position = range.start
        self.revision = revision
        horizon = Revision(main: revision + 1, sub: changes)
        self.options = options
        matches = MatchList(hasVersions: options.wantsVersions)
        switch range.end {
        case .single, .fromKey: end = nil
        case .key(let key):
            end = key
            isDone = !range.start.lexicographicallyPrecedes(key)
        }
    }

    /// Takes in the slots of one leaf; `match` is nil for a key that does not live at the revision. Most
    /// leaves are listed whole, and then the options are not looked at for each key.
    ///
    /// Returns the first slot that is left out because of `SelectionOptions.bytesMax`, else the end of
    /// `slots`.
    @inline(__always) mutating func visit(_ slots: Range<Int>, of page: Page, match: (Int) -> Match?) -> Int {
        var stop = slots.upperBound
        if room >= slots.count, !options.wantsKeys, !options.isFiltered {
            let before = matches.count
            // The list of a portion reaches its size in few steps.
            if before > 0, options.keysMax > 0, matches.capacity < before + slots.count {
                let left = min(room, options.keysMax - visited + slots.count)
                matches.reserveCapacity(before + min(left, 8 * (before + slots.count)))
            }
            var bytesLeft = options.bytesMax - fieldBytes
            fieldBytes += matches.append(slots) { slot in
                guard bytesLeft > 0 else {
                    stop = min(stop, slot)
                    return nil
                }
                let found = match(slot)
                bytesLeft -= Int(found?.size ?? 0)
                return found
            }
            count += matches.count - before
        } else {
            for slot in slots where !isSatisfied {
                if fieldBytes >= options.bytesMax || keys.count >= options.keyBytesMax, room > 0 {
                    stop = slot
                    break
                }
                if let match = match(slot) { found(match, page, slot) }
            }
        }
        visited += stop - slots.lowerBound
        return stop
    }

    /// Lets the next step begin at a slot.
    mutating func move(to slot: Int, of page: Page) {
        position.removeAll(keepingCapacity: true)
        page.appendKey(slot, to: &position)
    }

    /// Lets the next step begin at the smallest key above those of a leaf, which is not empty.
    mutating func move(behind page: Page) {
        move(to: page.count - 1, of: page)
        position.append(0)
    }

    /// The part of the range that is not walked yet.
    var rest: KeyRange? { isDone ? nil : KeyRange(key: position, rangeEnd: end ?? [0]) }

    /// The number of matches that may still be listed.
    var room: Int {
        if options.isCountOnly { return 0 }
        return options.limit > 0 ? options.limit - matches.count : .max
    }

    /// The number of keys that may still be counted.
    var countLeft: Int { options.countMax - count }

    /// True if the summary of a page shows that no key below it has to be listed or counted.
    @inline(__always) func findsNothing(below page: Page) -> Bool {
        if page.liveCount == 0, page.newest <= revision { return true }
        return !options.wantsTotal && page.newest < max(options.modRevisionMin, options.createRevisionMin)
    }

    private mutating func found(_ match: Match, _ page: Page, _ index: Int) {
        count += 1
        guard room > 0, options.admits(match) else { return }
        add(match)
        if options.wantsKeys {
            page.appendKey(index, to: &keys)
            keyEnds.append(keys.count)
        }
    }

    /// Adds the one match of a range of one key.
    mutating func foundSingle(_ match: Match) {
        count += 1
        guard !options.isCountOnly, options.admits(match) else { return }
        add(match)
        if options.wantsKeys {
            keys = position
            keyEnds = [keys.count]
        }
    }

    mutating func addKey(_ key: UnsafeRawBufferPointer) {
        unsafe keys.append(contentsOf: key)
        keyEnds.append(keys.count)
    }

    @inline(__always) mutating func add(_ match: Match) {
        matches.append(match)
        fieldBytes += match.fieldSize
    }

    /// Makes room for a step of about `keys` keys, so that a long list is copied seldom, and not while the
    /// index is locked. `total` is the number of keys in the index, which no list exceeds.
    mutating func makeRoom(for keys: Int, of total: Int) {
        guard matches.count >= keys, matches.capacity < matches.count + 2 * keys else { return }
        let wanted = min(2 * matches.count + 32 * keys, total)
        matches.reserveCapacity(options.limit > 0 ? min(options.limit, wanted) : wanted)
    }

    /// Whether the rest of the range does not matter.
    var isSatisfied: Bool { !options.wantsTotal && options.limit > 0 && matches.count >= options.limit }
}

extension SelectionOptions {
    var isFiltered: Bool { modRevisionMin | modRevisionMax | createRevisionMin | createRevisionMax != 0 }

    @inline(__always) func admits(_ match: Match) -> Bool {
        (modRevisionMin == 0 || match.modRevision >= modRevisionMin)
            && (modRevisionMax == 0 || match.modRevision <= modRevisionMax)
            && (createRevisionMin == 0 || match.createRevision >= createRevisionMin)
            && (createRevisionMax == 0 || match.createRevision <= createRevisionMax)
    }
}
