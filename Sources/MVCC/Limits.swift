/// Bounds of the module, and what happens at them.
enum Limits {
    /// Unflushed bytes from which a flush is due.
    static let flushDueBytes = 8 << 20
    /// Unflushed bytes from which `Keyspace.isOverfull`: the apply thread waits.
    static let unflushedBytesMax = 64 << 20
    /// Records of a compaction that are put in order at a time, so that neighbours in the database are
    /// deleted together: some 20 ms of the flush thread, 4 MiB.
    static let compactionRunMax = 1 << 18
    /// Found records from which a compaction waits for a flush: those of one --backend-batch-interval at the
    /// pace of etcd, 1000 in 10 ms.
    static let compactionDoomedMax = 10_000
    /// Pages with found records from which a compaction waits for a flush (`PageBudget`): 128 KiB.
    static let compactionPagesMax = 32
    /// Keys the index prunes under one hold of the write lock: some 100 us.
    static let pruneKeysMax = 128
    /// Records after which the flush thread lets others run: some 100 us.
    static let yieldRecords = 128
    /// The same for the comparisons of a sort.
    static let yieldComparisons = 1 << 15
    /// Bytes by which compactions may let the file of a small database grow while a dump reads it.
    static let growthBesideDumpsMin = 64 << 20
    /// Nanoseconds for which compaction leaves alone what a slow reader (`Selection.park`) has still to get.
    /// One that takes longer is cut off when it comes to a record that is gone.
    static let parkedTime: Int64 = 30_000_000_000
    /// Nanoseconds for which compaction leaves alone what a read in portions needs (`ReadPin`).
    static let pinnedTime: Int64 = 300_000_000_000
    /// Keys that a deletion selects at a time, and the bytes of their records.
    static let deletionPortion = (keys: 4096, bytes: 4 << 20)
    /// Keys that it deletes under one hold of the write lock: some 50 us.
    static let deletedKeysMax = 128
    /// Threads that read a database when it is opened: more would wait for its file.
    static let loadThreadsMax = 4
    /// Records of a part that is sorted at a time. With their keys they take some 2 MiB, which stay in the
    /// cache of the processor.
    static let loadPartRecords = 32_768
    /// The largest number of parts, because writing to very many in turns is slow. Larger databases have
    /// larger parts.
    static let loadPartsMax = 1024
    /// Records that are sampled for each part, to divide the keys.
    static let loadSamplesPerPart = 16
    /// The number of spans into which the records are divided for the threads that read them.
    static let loadSpans = 64
    /// Parts that may be sorted and wait for the thread that builds the index: 8 MiB.
    static let sortedPartsMax = 16
    /// Hashes of finished compactions kept for HashKV.
    static let compactionHashesMax = 10
    /// Deleted records noted for them, all together: 24 MiB.
    static let deletedRecordsMax = 1 << 20
}
