import Wire

/// What the index knows of a key at a revision: everything but the value and the lease.
package struct Match: Sendable, Equatable {
    package var createRevision: Int64
    package var modRevision: Int64
    /// Counts puts of the generation from 1.
    package var version: Int64
    /// `modSub` and `hasLease`, as in `Payload`.
    private(set) var subFlags: UInt32
    /// Bytes of the stored KeyValue, which `Selection.withRecord` gives.
    package var size: UInt32

    /// Of `subFlags` the flags other than the lease's are dropped.
    init(createRevision: Int64, modRevision: Int64, version: Int64, subFlags: UInt32, size: UInt32) {
        self.createRevision = createRevision
        self.modRevision = modRevision
        self.version = version
        self.subFlags = subFlags & (Payload.subMask | Payload.lease)
        self.size = size
    }

    /// Position inside the write `modRevision`.
    package var modSub: UInt32 { subFlags & Payload.subMask }

    /// Whether the record has field 6, a lease.
    package var hasLease: Bool { subFlags & Payload.lease != 0 }

    /// Bytes of that KeyValue as a field of a message: a tag of one byte, the length, the record.
    package var fieldSize: Int { 1 + varintSize(UInt64(size)) + Int(size) }

    package var revision: Revision { Revision(main: modRevision, sub: Int64(modSub)) }
}

/// What limits a selection while the index is walked, without reading a record.
package struct SelectionOptions: Sendable {
    /// The largest number of matches in the list, or 0 for no limit. `count` is exact in any case.
    package var limit = 0
    /// Only counts: `matches` stays empty.
    package var isCountOnly = false
    /// Bounds of mod and create revision, 0 for none; a key outside is counted and not listed.
    package var modRevisionMin: Int64 = 0
    package var modRevisionMax: Int64 = 0
    package var createRevisionMin: Int64 = 0
    package var createRevisionMax: Int64 = 0
    /// Copies the keys beside the matches (`Selection.withKey`): an answer of keys only needs no record
    /// then, but for the lease where `hasLease` says there is one.
    package var wantsKeys = false
    /// If false, `count` is the number of matches up to the limit, and the rest of the range is not walked.
    package var wantsTotal = true
    /// If false, no view of the database is kept, and the records of the matches cannot be read. That is
    /// enough for whoever needs only the revisions.
    package var wantsRecords = true
    /// A reader throws `notInMemory` if one of these is missing, and a write waits for them all at once.
    package var use = RecordUse.none
    /// If false, `createRevision` and `version` of the listed matches are 0, and the list takes half the
    /// memory. The bounds above hold in any case, and the records have both values.
    package var wantsVersions = true
    /// If not 0, the walk stops when it has looked at about this many keys. `count` and `matches` are then
    /// those of a portion, and `Selection.rest` says what is left.
    package var keysMax = 0
    /// With `keysMax`, the walk also stops when the records of its matches have this many bytes.
    package var bytesMax = Int.max
    /// With `keysMax` and `wantsKeys`, the walk also stops when the copied keys have this many bytes.
    package var keyBytesMax = Int.max
    /// With `keysMax` and `isCountOnly`, the walk also stops before the key that would exceed this count.
    package var countMax = Int.max

    package init() {}
}
