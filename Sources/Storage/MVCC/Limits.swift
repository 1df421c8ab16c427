import Pacing

/// Bounds of the module, and what happens at them.
enum Limits {
    /// Records of a compaction that are sorted at a time: some 2 ms of the flush thread.
    static let compactionRunMax = 1 << 15
    /// Found records from which a compaction waits for a flush: those of 100 ms at the pace of etcd.
    static let compactionDoomedMax = 10_000
    /// Records of a compaction that are read from the disk together.
    static let prefetchedDeletions = 32
    /// The same for the previous pairs of watch events.
    static let prefetchedPreviousPairs = 256
    /// Keys the index prunes under one hold of the write lock: some 100 us.
    static let pruneKeysMax = 128
    /// Records after which the flush thread lets others run: some 100 us.
    static let yieldRecords = 128
    /// The same for the comparisons of a sort.
    static let yieldComparisons = 1 << 15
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
    /// Each loading thread remembers where up to 2 to the power of this many keys lie: 4 MiB.
    static let recentKeyBitsMax = 18
    /// Records that are sampled for each part, to divide the keys.
    static let loadSamplesPerPart = 16
    /// The number of spans into which the records are divided for the threads that read them.
    static let loadSpans = 64
    /// Parts that may be sorted and wait for the thread that builds the index: 8 MiB.
    static let sortedPartsMax = 16
    /// A stop saves the index of a database that has so many bytes in use, and so many for each record. The
    /// start of another reads little, or spends its time on the keys in any case.
    static let savedIndex = (databaseSize: 128 << 20, recordSize: 2048)
    /// Hashes of finished compactions kept for HashKV.
    static let compactionHashesMax = 10
    /// Deleted records noted for them, all together.
    static let deletedRecordsMax = MemoryBudget.own[.deletedRecords] / MemoryLayout<DeletedRecord>.stride
}
