/// The bounds of the archive.
enum Limits {
    /// What an entry or a batch is counted as in memory, beside its data.
    static let overhead = 96
    /// A block is compressed when its records reach this size. A record is never split.
    static let blockSize = 1 << 20
    /// A copy or a merge gives way to new entries after this many bytes.
    static let copyStepSize: UInt64 = 2 << 20
    /// This many files of one level become one of the next. At two files a second that gives one file per 32
    /// seconds at level 1, and 42 a day at level 2, which is the last.
    static let mergeCount = 64
    static let levelMax: UInt16 = 2
    /// Fewer files are merged when they reach this size together.
    static let mergeSize: UInt64 = 32 << 20
    /// Merged files stay this long, because a program that copies the archive may have listed them before
    /// the file that replaces them was there.
    static let mergedFilesStay = Duration.seconds(120)
    /// The folders are listed at every tidying up to this many files, and more rarely in proportion above.
    static let filesListedPerTidying = 500
    /// A new base is due when the entries behind the last one outgrow both that base and this size.
    static let entriesBetweenBasesSize: UInt64 = 64 << 20
    /// It is also due after a quarter of the retention, within these bounds, if there are new entries.
    static let baseInterval = Duration.seconds(1)...Duration.seconds(86400)
    /// The archive leaves this much free on the file system of the member's own files.
    static let reserveSize: UInt64 = 256 << 20
    /// The `Timeline` is saved whenever the archive has fallen behind by so many further bytes.
    static let unsavedSize = 32 << 20
    /// Entries without marks become one batch, which has to fit into memory. With more there is a gap.
    static let unmarkedSize = 128 << 20
    /// A cursor remembers each snapshot and segment that it passes, so it is replaced after so many reads.
    static let cursorReadsMax = 4096
    /// Two logs count as the same when this many entries are equal, and a request is among them.
    static let comparedEntries: UInt64 = 16
    /// Clocks that differ by no more than this count as equal.
    static let clockTolerance = Duration.seconds(1)
    /// How many folders deep runs are looked for.
    static let depthMax = 4
}
