import CPlatform
import Glibc
import Pacing
import Synchronization

/// Prepares the next segment: reserves its blocks, fills them with zeros, syncs and locks the file. Given a
/// `SpareSegment`, it prepares that instead.
///
/// A write into blocks that are only reserved makes the file system commit its journal at each sync, which
/// takes 198 us instead of 120 us per batch of 35 KB. A separate thread writes the zeros in small chunks, at
/// the pace at which the log grows: a burst of them would hold up the syncs on a disk of limited throughput.
/// What is not filled when the segment is needed stays reserved, and reads as zeros too. Without a thread
/// (`PreparationStyle.onTheSpot`) the segment is filled when it is needed.
///
/// The object belongs to the thread of the log. The other thread uses only `chunks`, `isNeeded`,
/// `isCancelled` and `outcome`.
final class SegmentPreparation: Sendable {
    private let disk: any Disk
    private let path: String
    private let options: LogOptions
    private let spare: SpareSegment?
    /// Counts the chunks that the thread may write.
    private let chunks = Semaphore()
    /// The bytes of zeros that saves have earned, and that make no whole chunk yet.
    private let earned = Atomic<Int>(0)
    private let isNeeded = Atomic<Bool>(false)
    private let isCancelled = Atomic<Bool>(false)
    /// Set once by the thread at its end, and emptied by the thread that has joined it.
    private let outcome = Mutex<Result<OpenFile, DiskError>?>(nil)
    /// Emptied by the one who joins it.
    private let thread = Mutex<UInt64?>(nil)

    /// Starts the thread. If that fails, `finish` does the work itself.
    init(disk: any Disk, path: String, options: LogOptions, spare: SpareSegment? = nil) {
        self.spare = spare
        self.disk = disk
        self.path = path
        self.options = options
        var id: UInt64 = 0
        let context = unsafe Unmanaged.passRetained(self).toOpaque()
        let failure = unsafe platform_thread_start(
            "next-segment",
            { context in
                guard let context = unsafe context else { return }
                // Balances passRetained above; pthread calls this once.
                unsafe Unmanaged<SegmentPreparation>.fromOpaque(context).takeRetainedValue().run()
            }, context, &id)
        if failure == 0 {
            thread.withLock { $0 = id }
        } else {
            unsafe Unmanaged<SegmentPreparation>.fromOpaque(context).release()
            if let spare {
                try? disk.remove(path)
                disk.close(spare.file)
            }
        }
    }

    /// Lets the thread write the zeros that belong to a save of so many bytes: enough to be done shortly
    /// before the cut. Large saves and a stream of saves get none, because the zeros would cost more than the
    /// commits of the file system that they avoid.
    func follow(saveOf size: Int) {
        guard size <= 256 << 10, disk.pacer?.load != .heavy else { return }
        let sum = earned.load(ordering: .relaxed) + size * 3 / 2
        earned.store(sum % Limits.fillChunkSize, ordering: .relaxed)
        for _ in 0..<sum / Limits.fillChunkSize { chunks.signal() }
    }

    /// Stops the filler and returns its segment, which the caller now owns. A preparation that failed
    /// (or could not start) is done again here, so that the failure reported is the present one.
    func finish() throws(DiskError) -> (file: OpenFile, staleEnd: UInt64?) {
        if case .success(let file)? = join() { return (file, spare?.stale.end) }
        return (try Self.prepare(disk: disk, path: path, options: options), nil)
    }

    /// Stops the filler and removes what it made.
    func cancel() {
        isCancelled.store(true, ordering: .relaxed)
        if case .success(let file)? = join() { disk.close(file) }
        // Left behind, it would be removed by the next recovery.
        try? disk.remove(path)
    }

    private func join() -> Result<OpenFile, DiskError>? {
        guard let id = thread.withLock({ $0.take() }) else { return nil }
        isNeeded.store(true, ordering: .relaxed)
        chunks.signal()
        platform_thread_join(id)
        return outcome.withLock { $0.take() }
    }

    private func run() {
        let result: Result<OpenFile, DiskError>
        if let spare {
            result = Result { () throws(DiskError) in try spare.prepare(disk: disk) }
            return outcome.withLock { $0 = result }
        }
        do throws(DiskError) {
            result = .success(
                try Self.prepare(disk: disk, path: path, options: options) { file throws(DiskError) in
                    if disk.pacer?.wrote(Limits.fillChunkSize) == true { try disk.sync(file) }
                    chunks.wait()
                    if isCancelled.load(ordering: .relaxed) {
                        throw DiskError(.thread, path: path, errno: ECANCELED)
                    }
                    return !isNeeded.load(ordering: .relaxed)
                })
        } catch {
            result = .failure(error)
        }
        outcome.withLock { $0 = result }
    }

    /// Makes a zeroed, synced and locked file of the nominal size, in whole blocks. On a disk that cannot
    /// spare so much, the file is empty and grows with its records.
    static func prepare(
        disk: any Disk, path: String, options: LogOptions,
        goesOn: (OpenFile) throws(DiskError) -> Bool = { _ in true }
    ) throws(DiskError) -> OpenFile {
        let file = try disk.open(path, .create(permissions: 0o600))
        do throws(DiskError) {
            guard try disk.lock(file) else { throw DiskError(.lock, path: path, errno: EWOULDBLOCK) }
            if options.bypassesCache { disk.bypassCache(file) }
            let size = options.segmentSize.wholeBlocks
            if disk.canSpare(size, at: path) {
                try disk.allocate(file, size: size)
                try zero(disk: disk, file: file, from: 0, to: size, goesOn: goesOn)
            }
            try disk.sync(file)
            return file
        } catch {
            disk.close(file)
            try? disk.remove(path)  // a full disk gets its room back; a name left behind does no harm
            throw error
        }
    }

    /// Writes zeros over a range, as long as `goesOn` says so after each chunk.
    static func zero(
        disk: any Disk, file: OpenFile, from start: UInt64, to end: UInt64,
        goesOn: (OpenFile) throws(DiskError) -> Bool = { _ in true }
    ) throws(DiskError) {
        guard start < end else { return }
        let zeros = BlockMemory(capacity: Int(min(end - start, UInt64(Limits.fillChunkSize))))
        unsafe zeros.bytes.initializeMemory(as: UInt8.self, repeating: 0)
        var position = start
        while position < end {
            let count = min(UInt64(zeros.capacity), end - position)
            try unsafe disk.write(file, at: position, RawSpan(_unsafeBytes: zeros.bytes[..<Int(count)]))
            // Has nothing to do where the write went past the page cache.
            disk.startWriteback(file, offset: position, size: count)
            disk.evictBehind(file, offset: position, size: count)
            position += count
            guard try goesOn(file) else { return }
        }
    }
}
