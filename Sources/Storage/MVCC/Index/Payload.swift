/// The newest change of a key, as it is stored in a leaf of the key tree: 24 bytes.
///
///     0  u64 mod revision    8  u32 mod - create, or the history slot    12 u32 sub and flags
///     16 u32 version         20 u32 size of the record
///
/// Extended (flag): the key has older live revisions or numbers that do not fit; then field 8 names the
/// slot in `Histories` that has create revision and version in full.
@safe struct Payload {
    static let tombstone: UInt32 = 1 << 31
    static let lease: UInt32 = 1 << 30
    static let extended: UInt32 = 1 << 29
    static let subMask: UInt32 = (1 << 29) - 1

    let base: UnsafeMutableRawPointer

    init(_ base: UnsafeMutableRawPointer) { unsafe self.base = base }

    // All offsets lie inside the 24 bytes of the cell.
    @inline(__always) private func load<T: BitwiseCopyable>(_ offset: Int, _ type: T.Type) -> T {
        unsafe base.loadUnaligned(fromByteOffset: offset, as: type)
    }
    @inline(__always) private func store<T: BitwiseCopyable>(_ offset: Int, _ value: T) {
        unsafe base.storeBytes(of: value, toByteOffset: offset, as: T.self)
    }

    @inline(__always) var mod: Int64 {
        get { load(0, Int64.self) }
        nonmutating set { store(0, newValue) }
    }
    /// mod - create, or the history slot.
    @inline(__always) var link: UInt32 {
        get { load(8, UInt32.self) }
        nonmutating set { store(8, newValue) }
    }
    @inline(__always) var subFlags: UInt32 {
        get { load(12, UInt32.self) }
        nonmutating set { store(12, newValue) }
    }
    @inline(__always) var version: UInt32 {
        get { load(16, UInt32.self) }
        nonmutating set { store(16, newValue) }
    }
    @inline(__always) var size: UInt32 {
        get { load(20, UInt32.self) }
        nonmutating set { store(20, newValue) }
    }
    @inline(__always) var isExtended: Bool { subFlags & Payload.extended != 0 }
    @inline(__always) var isTombstone: Bool { subFlags & Payload.tombstone != 0 }
}

/// One change of a key in full, as histories keep it: 32 bytes.
struct Change: Equatable {
    var main: Int64
    var create: Int64
    var version: Int64
    /// Sub revision and the flags of `Payload` (never `extended`).
    var subFlags: UInt32
    var size: UInt32

    var isTombstone: Bool { subFlags & Payload.tombstone != 0 }
    var revision: Revision { Revision(main: main, sub: Int64(subFlags & Payload.subMask)) }

    /// Nil for a tombstone.
    var match: Match? {
        if isTombstone { return nil }
        return Match(
            createRevision: create, modRevision: main, version: version, subFlags: subFlags, size: size)
    }
}

extension Change {
    init(tombstoneAt revision: Revision, keySize: Int) {
        self.init(
            main: revision.main, create: revision.main, version: 0,
            subFlags: UInt32(revision.sub) | Payload.tombstone,
            size: UInt32(RecordFields.tombstoneSize(keySize: keySize)))
    }

    /// The change that a stored record of `size` bytes tells of.
    init(_ head: RecordHead, at key: RevisionKey, size: Int) {
        if key.isTombstone {
            self.init(tombstoneAt: key.revision, keySize: unsafe head.key.count)
        } else {
            let sub = UInt32(key.revision.sub) & Payload.subMask
            unsafe self.init(
                main: key.revision.main, create: head.createRevision, version: head.version,
                subFlags: sub | (head.hasLease ? Payload.lease : 0), size: UInt32(size))
        }
    }
}

/// The older changes of one key, oldest first. A single one, as the deletion of a key leaves it, needs no
/// allocation.
enum OlderChanges: RandomAccessCollection {
    case one(Change)
    case many([Change])

    init(_ changes: [Change]) { self = changes.count == 1 ? .one(changes[0]) : .many(changes) }

    var startIndex: Int { 0 }

    var endIndex: Int { if case .many(let changes) = self { changes.count } else { 1 } }

    subscript(place: Int) -> Change {
        switch self {
        case .one(let change): change
        case .many(let changes): changes[place]
        }
    }

    /// Changes them in an array that nothing else refers to, so that it is not copied.
    mutating func edit(_ body: (inout [Change]) -> Void) {
        var changes = take()
        body(&changes)
        self = OlderChanges(changes)
    }

    @inline(never) private mutating func take() -> [Change] {
        defer { self = .many([]) }
        switch self {
        case .one(let change): return [change]
        case .many(let changes): return changes
        }
    }
}

/// The older live revisions of the keys that have some, in slots.
struct Histories {
    struct History {
        var create: Int64
        var version: Int64
        /// All are below the key's current change.
        var older: OlderChanges
    }

    /// The slots are in segments, so that no more than one is copied when they grow.
    private var segments: [[History]] = []
    private var idle: [UInt32] = []
    /// Older changes held, over all keys.
    private(set) var count = 0
    private(set) var slotsInUse = 0

    private static let segmentSlots = 1024

    /// Bytes held, about: the slots, and the changes beyond the one that a slot has room for.
    var footprint: Int {
        segments.count * Histories.segmentSlots * MemoryLayout<History>.stride
            + max(0, count - slotsInUse) * MemoryLayout<Change>.stride
    }

    mutating func add(_ history: History) -> UInt32 {
        count += history.older.count
        slotsInUse += 1
        if let slot = idle.popLast() {
            segments[Int(slot) / Histories.segmentSlots][Int(slot) % Histories.segmentSlots] = history
            return slot
        }
        if segments.last.map({ $0.count == Histories.segmentSlots }) ?? true {
            segments.append([])
            segments[segments.count - 1].reserveCapacity(Histories.segmentSlots)
        }
        segments[segments.count - 1].append(history)
        return UInt32((segments.count - 1) * Histories.segmentSlots + segments[segments.count - 1].count - 1)
    }

    subscript(slot: UInt32) -> History {
        _read { yield segments[Int(slot) / Histories.segmentSlots][Int(slot) % Histories.segmentSlots] }
        _modify { yield &segments[Int(slot) / Histories.segmentSlots][Int(slot) % Histories.segmentSlots] }
    }

    mutating func push(_ change: Change, create: Int64, version: Int64, to slot: UInt32) {
        count += 1
        self[slot].older.edit { $0.append(change) }
        self[slot].create = create
        self[slot].version = version
    }

    mutating func dropFirst(_ dropped: Int, of slot: UInt32) {
        count -= dropped
        self[slot].older.edit { changes in
            changes.removeFirst(dropped)
            // A key that was once changed very often gives that room back.
            if changes.capacity > 16 * changes.count + 1024 { changes = changes.map(\.self) }
        }
    }

    /// Frees a slot, which nothing may refer to any more.
    mutating func remove(_ slot: UInt32) {
        count -= self[slot].older.count
        slotsInUse -= 1
        self[slot].older = .many([])
        idle.append(slot)
    }
}
