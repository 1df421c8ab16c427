import CPlatform
import Raft
import Wire

/// The beginning of every file of an archive. docs/formats.md has its bytes and those of the blocks behind.
package struct FileHeader: Equatable, Sendable {
    package enum Kind: UInt16, Sendable {
        /// Every record of the database at one moment.
        case base = 1
        /// The entries from one moment to a later one.
        case entries = 2
    }

    /// Who wrote a file, and for which run. The id of a run is a random number.
    struct Origin: Hashable, Sendable {
        var cluster: UInt64 = 0
        var member: UInt64 = 0
        var run: UInt64 = 0
    }

    static let version: UInt32 = 1
    static let size = 128
    private static let magic: [UInt8] = [0x89, 0x41, 0x52, 0x43, 0x48, 0x0d, 0x0a, 0x1a]

    package var kind: Kind
    /// How often the entries were merged.
    var level: UInt16 = 0
    var origin: Origin
    /// The moment before the first entry. In a base it is the same as `to`.
    var from: Moment
    package var to: Moment
    /// The index of the run's newest base when the last entry was written, by which its loss is noticed.
    var base: LogIndex?
    /// Bytes of the file.
    package var size: UInt64 = 0
    /// The checksum of the last block, which covers all blocks.
    var checksum: UInt32 = 0

    var name: FileName { kind == .base ? .base(to.index) : .entries(from.index + 1, to.index) }

    var bytes: [UInt8] {
        var bytes = Self.magic
        bytes.append(fixed: Self.version)
        for number in [kind.rawValue, level] { bytes.append(fixed: number) }
        for number in [origin.cluster, origin.member, origin.run] { bytes.append(fixed: number) }
        for moment in [from, to] {
            bytes.append(fixed: moment.index.rawValue)
            for number in [moment.revision, moment.compacted, moment.time.microseconds] {
                bytes.append(fixed: number)
            }
        }
        for number in [base?.rawValue ?? .max, size] { bytes.append(fixed: number) }
        bytes.append(fixed: checksum)
        bytes.append(fixed: crc32c(0, bytes[...]))
        return bytes
    }
}

extension FileHeader {
    /// Reads the first bytes of the file at `path`.
    init(_ bytes: [UInt8], path: String) throws(Damage) {
        if bytes.starts(with: Self.magic), bytes.count >= 12, bytes.fixed(at: 8) != Self.version {
            throw Damage(path, at: 8, .version(bytes.fixed(at: 8)))
        }
        guard bytes.count >= Self.size else { throw Damage(path, at: UInt64(bytes.count), .cut(size: nil)) }
        guard bytes.starts(with: Self.magic), crc32c(0, bytes[..<124]) == bytes.fixed(at: 124) else {
            throw Damage(path, .checksum)
        }
        func moment(at offset: Int) -> Moment {
            Moment(
                index: LogIndex(bytes.fixed(at: offset)), revision: bytes.fixed(at: offset + 8),
                compacted: bytes.fixed(at: offset + 16),
                time: Timestamp(microseconds: bytes.fixed(at: offset + 24)))
        }
        let (from, to, base) = (moment(at: 40), moment(at: 72), bytes.fixed(at: 104) as UInt64)
        let size: UInt64 = bytes.fixed(at: 112)
        guard let kind = Kind(rawValue: bytes.fixed(at: 12)), to.index.rawValue < .max / 2,
            kind == .base ? from == to : from.index < to.index, (UInt64(Self.size)..<1 << 50).contains(size)
        else { throw Damage(path, .content) }
        self.init(
            kind: kind, level: bytes.fixed(at: 14),
            origin: Origin(
                cluster: bytes.fixed(at: 16), member: bytes.fixed(at: 24), run: bytes.fixed(at: 32)),
            from: from, to: to, base: base == .max ? nil : LogIndex(base), size: size,
            checksum: bytes.fixed(at: 120))
    }
}

/// `<index>.base` or `<first index>-<last index>.entries`, with 16 hexadecimal digits each.
enum FileName: Hashable, Sendable {
    case base(LogIndex)
    case entries(LogIndex, LogIndex)

    /// Nil for any other file, such as one that is still being written or copied.
    init?(_ text: String) {
        let indexes = text.split { $0 == "-" || $0 == "." }.dropLast().compactMap { UInt64($0, radix: 16) }
        guard let first = indexes.first, let last = indexes.last else { return nil }
        self = indexes.count == 1 ? .base(LogIndex(first)) : .entries(LogIndex(first), LogIndex(last))
        guard self.text == text else { return nil }
    }

    var text: String {
        switch self {
        case .base(let index): hexText(index.rawValue, width: 16) + ".base"
        case .entries(let first, let last):
            hexText(first.rawValue, width: 16) + "-" + hexText(last.rawValue, width: 16) + ".entries"
        }
    }

    var first: LogIndex {
        switch self {
        case .base(let index), .entries(let index, _): index
        }
    }

    var last: LogIndex {
        switch self {
        case .base(let index), .entries(_, let index): index
        }
    }
}

func crc32c(_ before: UInt32, _ bytes: ArraySlice<UInt8>) -> UInt32 {
    // The buffer does not leave the closure.
    unsafe bytes.withUnsafeBytes { unsafe platform_crc32c(before, $0.baseAddress, $0.count) }
}

/// Little-endian numbers of a fixed size.
extension [UInt8] {
    mutating func append(fixed value: some FixedWidthInteger) {
        for shift in stride(from: 0, to: value.bitWidth, by: 8) {
            append(UInt8(truncatingIfNeeded: value >> shift))
        }
    }

    func fixed<Number: FixedWidthInteger>(at offset: Int) -> Number {
        self[offset..<offset + Number.bitWidth / 8].reversed().reduce(0) { $0 << 8 | Number($1) }
    }
}
