import Glibc

/// Bytes of the database file, by their offsets.
typealias Extent = Range<Int>

extension Extent {
    static let kernelPageSize = sysconf(Int32(_SC_PAGESIZE))
    /// A cloud volume counts a larger read as several.
    static let requestSize = 256 << 10

    /// The smallest extent around this one that begins and ends at multiples of `unit`.
    func aligned(to unit: Int) -> Extent { lowerBound / unit * unit..<(upperBound + unit - 1) / unit * unit }
}

extension [Extent] {
    /// Reading a gap of this size costs less than a further request.
    private static let gapMax = 16 << 10

    /// The same bytes as requests to the disk: in the order of the file, with neighbours merged, and none
    /// larger than `requestSize`.
    var asRequests: [Extent] {
        var merged: [Extent] = []
        for extent in sorted(by: { $0.lowerBound < $1.lowerBound }) {
            if let last = merged.last, extent.lowerBound <= last.upperBound + Self.gapMax {
                merged[merged.count - 1] = last.lowerBound..<Swift.max(last.upperBound, extent.upperBound)
            } else {
                merged.append(extent)
            }
        }
        return merged.flatMap { whole in
            stride(from: whole.lowerBound, to: whole.upperBound, by: Extent.requestSize)
                .map { whole[$0...].prefix(Extent.requestSize) }
        }
    }
}

/// The requests that one thread has at the disk at a time. A sync of the WAL may have to wait behind them:
/// about 3 ms on a volume of 3,000 requests and 125 MiB a second.
struct ReadRound {
    private static let (countMax, sizeMax) = (10, 384 << 10)

    private var requests: [(extent: Extent, file: Generation)] = []
    private(set) var size = 0

    var isFull: Bool { requests.count >= Self.countMax || size >= Self.sizeMax }

    /// Starts to read what the memory lacks of this extent.
    mutating func start(_ extent: Extent, of file: Generation) {
        guard let missing = file.missingPart(of: extent) else { return }
        file.startReading(missing)
        file.cache.countRead(of: missing.count)
        requests.append((missing, file))
        size += missing.count
    }

    /// Waits for all requests, and begins a new round. Returns false if one has failed.
    @discardableResult mutating func finish() -> Bool {
        defer { self = ReadRound() }
        return requests.allSatisfy { $0.file.read($0.extent) }
    }
}
