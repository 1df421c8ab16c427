/// One walk through a database file in its order, which reads the pages in use that the memory lacks.
struct Warming {
    enum Aim {
        /// It reads nothing, and ends at the first page that is missing.
        case survey
        case load
        /// It locks all pages in memory, the free ones too, because the next writes fill them.
        case lock
    }

    /// The kernel is asked about so many requests in a step that finds nothing to read: about 1 ms.
    private static let lookedAtMax = 256

    let file: Generation
    let aim: Aim
    /// Whether the memory has room for all that it wants.
    let fits: Bool
    /// What it has not come to yet.
    private(set) var rest: Extent
    private(set) var readBytes = 0
    /// The bytes of memory that are left for `rest`.
    private var room: Int
    /// One bit for each page of LMDB. A page that gets into use later is in memory from its write.
    private var free: [UInt64]

    init(_ view: borrowing ReadTransaction, _ aim: Aim, from start: Int, room: Int) {
        (file, self.aim, self.room) = (view.generation, aim, aim == .survey ? .max : room - start)
        rest = start..<max(start, file.fileSize)
        var free = [UInt64](repeating: 0, count: rest.upperBound / file.pageSize / 64 + 1)
        if aim != .lock {
            unsafe view.forEachFreeList { numbers in
                for offset in stride(from: 0, to: numbers.count, by: 8) {
                    let page = unsafe numbers.number(at: offset, UInt64.self)
                    if page / 64 < free.count { free[Int(page / 64)] |= 1 << (page % 64) }
                }
                return true
            }
        }
        self.free = free
        fits = rest.upperBound - free.reduce(0) { $0 + $1.nonzeroBitCount } * file.pageSize <= room
    }

    /// If `rest` is empty then, it has found or brought every page in memory.
    var hasEnded: Bool { rest.isEmpty || room < 0 }

    /// Reads one round, and returns its bytes.
    mutating func step() -> Int {
        var round = ReadRound()
        let start = rest.lowerBound
        for _ in 0..<Self.lookedAtMax where !hasEnded && !round.isFull {
            let next = rest.prefix(Extent.requestSize)
            let missing = file.missingPart(of: next) { bytesInUse(of: $0) > 0 }
            room =
                missing != nil && aim == .survey ? -1 : room - max(bytesInUse(of: next), missing?.count ?? 0)
            guard room >= 0 else { break }
            if let missing { round.start(missing, of: file) }
            rest = rest.dropFirst(next.count)
        }
        let size = round.size
        round.finish()
        if aim == .lock { file.keepInMemory(start..<rest.lowerBound) }
        readBytes += size
        return size
    }

    private func bytesInUse(of extent: Extent) -> Int {
        let size = file.pageSize
        let pages = extent.lowerBound / size..<(min(extent.upperBound, rest.upperBound) + size - 1) / size
        return size * pages.count { free[$0 / 64] >> ($0 % 64) & 1 == 0 }
    }
}
