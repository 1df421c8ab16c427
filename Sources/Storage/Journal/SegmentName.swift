import Raft
import Wire

/// `<seq>-<index>.wal`, both sixteen lower-case hexadecimal digits.
package struct SegmentName: Hashable, Comparable, Sendable {
    /// 0 for the first segment, then one more each.
    package var sequence: UInt64
    /// The index after the last one saved when the segment was begun; 0 for the first.
    package var firstIndex: LogIndex

    package init(sequence: UInt64, firstIndex: LogIndex) {
        self.sequence = sequence
        self.firstIndex = firstIndex
    }

    /// Nil for any other file.
    package init?(_ name: String) {
        guard let (sequence, index) = hexPair(name, suffix: ".wal") else { return nil }
        self.init(sequence: sequence, firstIndex: LogIndex(index))
    }

    package var text: String {
        hexText(sequence, width: 16) + "-" + hexText(firstIndex.rawValue, width: 16) + ".wal"
    }

    /// How many of the oldest segments a recovery from a snapshot at `index` does not need.
    package static func releasedCount(of names: [SegmentName], by index: LogIndex) -> Int {
        let next = names.firstIndex { $0.firstIndex >= index } ?? names.count
        return max(next - 1, 0)
    }

    package static func < (a: SegmentName, b: SegmentName) -> Bool {
        (a.sequence, a.firstIndex) < (b.sequence, b.firstIndex)
    }
}

/// The two numbers of `<16 digits>-<16 digits><suffix>`; nil when `name` is anything else.
func hexPair(_ name: String, suffix: String) -> (UInt64, UInt64)? {
    let bytes = Array(name.utf8)
    guard bytes.count == 33 + suffix.utf8.count, bytes[16] == UInt8(ascii: "-"),
        bytes[33...].elementsEqual(suffix.utf8)
    else { return nil }
    guard let first = lowerHexNumber(bytes[..<16]), let second = lowerHexNumber(bytes[17..<33]) else {
        return nil
    }
    return (first, second)
}
