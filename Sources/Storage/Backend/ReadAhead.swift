import CPlatform
import Glibc

/// Has the kernel read pages of the database before a cursor that walks in the order of the file comes to
/// them.
///
/// The map has no readahead of its own (MDB_NORDAHEAD), because that of the kernel reads up to several MiB
/// around each page that is missing: where a database is larger than the memory, 200 records a second were
/// read at random places of a disk that gives 8,000. So a walk says itself what it needs next, more each
/// time, as long as it goes on page by page.
@safe struct ReadAhead {
    private static let pageShift: UInt = 12
    private static let kernelPageSize = UInt(sysconf(Int32(_SC_PAGESIZE)))
    /// Steps within as many pages count as going on: others may lie between, such as those of large values.
    private static let stepMax: UInt = 16
    private static let (least, most): (UInt, UInt) = (16, 512)
    /// The kernel may cut one request short at the largest one of the disk.
    private static let requestPages: UInt = 64
    /// A walk takes less time for a page in memory, its records read and sent, and more for one on a disk.
    static let pageNanoseconds: Int64 = 30_000
    /// Values of as many bytes are asked for as a whole.
    private static let largeValue = 32 << 10

    /// The number of the page, counted from address 0, where the cursor stands.
    private var page: UInt = 0
    /// The pages that were asked for, and those between them.
    private var (begin, end): (UInt, UInt) = (0, 0)
    /// How many pages the last request had.
    private var size: UInt = 0
    /// How many pages the cursor has come to since `checked`, when the clock was last read.
    private var turns: Int64 = 0
    private var checked: Int64 = 0
    /// True after pages had to be read from the disk.
    private var isFromDisk = false

    /// The cursor has come to this record by a step.
    @inline(__always) mutating func stepped(to record: UnsafeRawPointer?) {
        let next = UInt(bitPattern: record) >> Self.pageShift
        if next != page { came(to: next) }
    }

    @inline(never) private mutating func came(to next: UInt) {
        guard let wanted = turn(to: next) else { return }
        if waitsForDisk(at: platform_monotonic_ns(), isInMemory: Self.isInMemory(wanted)) {
            Self.ask(for: wanted)
        }
    }

    /// Whether this walk reads pages that are not in memory, judged by the time that it takes. To ask for
    /// pages that are in memory made a Range of 1000 keys a fifth slower, and to ask the kernel whether they
    /// are, by a twentieth. So `isInMemory` is asked only of a slow walk, which may have waited for its
    /// client instead.
    mutating func waitsForDisk(at now: Int64, isInMemory: @autoclosure () -> Bool) -> Bool {
        if isFromDisk { return true }
        isFromDisk = checked > 0 && now - checked > turns * Self.pageNanoseconds && !isInMemory()
        (checked, turns) = (now, 0)
        return isFromDisk
    }

    /// The cursor has come to another page. Returns the pages that are to be read now, if there are any.
    mutating func turn(to next: UInt) -> Range<UInt>? {
        let isNear = next > page && next - page <= Self.stepMax
        page = next
        turns += 1
        if next >= begin, next < end {
            // Half of what was asked for last is still to come.
            guard next + size / 2 >= end else { return nil }
            size = min(2 * size, Self.most)
        } else {
            guard isNear else { return nil }
            (begin, end, size) = (next, next + 1, Self.least)
        }
        defer { end += size }
        return end..<end + size
    }

    /// Has a large value read at once, and not page by page.
    @inline(__always) static func found(_ value: UnsafeRawBufferPointer) {
        if value.count >= largeValue { unsafe ask(for: value) }
    }

    /// Has the pages of these bytes read, and does not wait for them.
    static func ask(for bytes: UnsafeRawBufferPointer) {
        guard bytes.count > 0 else { return }
        let start = UInt(bitPattern: bytes.baseAddress)
        ask(for: start >> pageShift..<((start + UInt(bytes.count) - 1) >> pageShift) + 1)
    }

    /// Judges by the first pages. Those beyond the end of the file count as missing.
    private static func isInMemory(_ pages: Range<UInt>) -> Bool {
        let addresses = addresses(of: pages.prefix(Int(requestPages)))
        let start = unsafe UnsafeMutableRawPointer(bitPattern: addresses.lowerBound)
        let count = addresses.count / Int(kernelPageSize)
        // The kernel writes one byte for each page.
        return unsafe withUnsafeTemporaryAllocation(of: UInt8.self, capacity: count) { flags in
            unsafe flags.initialize(repeating: 0)
            return unsafe mincore(start, addresses.count, flags.baseAddress) == 0
                && flags.allSatisfy { $0 & 1 == 1 }
        }
    }

    /// A hint: beyond the end of the file or of the map nothing is read.
    private static func ask(for pages: Range<UInt>) {
        for first in stride(from: pages.lowerBound, to: pages.upperBound, by: Int(requestPages)) {
            let addresses = addresses(of: first..<min(first + requestPages, pages.upperBound))
            let start = unsafe UnsafeMutableRawPointer(bitPattern: addresses.lowerBound)
            _ = unsafe madvise(start, addresses.count, MADV_WILLNEED)
        }
    }

    /// The addresses of the whole pages of the kernel in which these pages of the database lie.
    static func addresses(of pages: Range<UInt>, kernelPageSize: UInt = kernelPageSize) -> Range<UInt> {
        let mask = kernelPageSize - 1
        return (pages.lowerBound << pageShift) & ~mask..<((pages.upperBound << pageShift) + mask) & ~mask
    }
}

extension Generation {
    /// Lets the kernel read ahead while `body` reads the whole file.
    func readingAhead<R, E: Error>(_ body: () throws(E) -> R) throws(E) -> R {
        // Without the advice the same is read, more slowly.
        let start = unsafe UnsafeMutableRawPointer(bitPattern: map.lowerBound)
        _ = unsafe madvise(start, map.count, MADV_NORMAL)
        defer { _ = unsafe madvise(start, map.count, MADV_RANDOM) }
        return try body()
    }
}
