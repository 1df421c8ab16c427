/// Divides the keys into consecutive parts with about as many records each.
struct KeyCuts {
    /// Part n has the keys from cut n-1 on that are below cut n.
    private let cuts: [[UInt8]]
    /// The prefix that all cuts share, and the 63 bits behind it of each cut.
    private let shared: [UInt8]
    private let heads: [Int]

    /// Cuts `samples`, keys of records here and there, into at most `count` parts.
    init(_ samples: [[UInt8]], parts count: Int) {
        let sorted = samples.sorted { $0.lexicographicallyPrecedes($1) }
        var cuts: [[UInt8]] = []
        for part in 1..<max(count, 1) {
            let cut = sorted.isEmpty ? [] : sorted[part * sorted.count / count]
            if cut != cuts.last ?? [] { cuts.append(cut) }
        }
        let size = cuts.isEmpty ? 0 : KeyTree.sharedPrefix(cuts[0], cuts[cuts.count - 1])
        shared = cuts.first.map { Array($0[..<size]) } ?? []
        // The buffers do not leave the closures.
        heads = cuts.map { cut in unsafe cut.withUnsafeBytes { unsafe Self.head($0, after: size) } }
        self.cuts = cuts
    }

    var partCount: Int { cuts.count + 1 }

    /// The part a key belongs to: how many cuts are not above it.
    func part(of key: UnsafeRawBufferPointer) -> Int {
        let start = unsafe UnsafeRawBufferPointer(rebasing: key[..<min(shared.count, key.count)])
        let order = unsafe shared.withUnsafeBytes { unsafe compareBytes(start, $0) }
        if order != 0 { return order < 0 ? 0 : cuts.count }
        let head = unsafe Self.head(key, after: shared.count)
        var low = countBelow(head)
        guard low < heads.count, heads[low] == head else { return low }
        // Most cuts have the same head where most keys lie under one long prefix, as those of Kubernetes do.
        var high = cuts.count
        while low < high {
            let middle = (low + high) / 2
            if unsafe heads[middle] > head || isBelow(key, middle) { high = middle } else { low = middle + 1 }
        }
        return low
    }

    /// It is never negative, so that the difference of two heads cannot overflow.
    private static func head(_ key: UnsafeRawBufferPointer, after prefix: Int) -> Int {
        Int(unsafe sortingHead(key, after: prefix) >> 1)
    }

    /// How many heads are less than `head`. The search has no branch that depends on the key, because the
    /// processor would guess every second one wrong.
    private func countBelow(_ head: Int) -> Int {
        var (start, count) = (0, heads.count)
        while count > 1 {
            let half = count / 2
            start += half & ((heads[start + half - 1] &- head) >> 63)
            count -= half
        }
        return count == 1 && heads[start] < head ? start + 1 : start
    }

    private func isBelow(_ key: UnsafeRawBufferPointer, _ cut: Int) -> Bool {
        unsafe cuts[cut].withUnsafeBytes { unsafe compareBytes(key, $0) < 0 }
    }
}

/// The 8 bytes behind the first `prefix` ones, big-endian and padded with zeros. When two heads are equal,
/// the keys must be compared.
@inline(__always)
package func sortingHead(_ key: UnsafeRawBufferPointer, after prefix: Int) -> UInt64 {
    if key.count >= prefix + 8 {
        return unsafe UInt64(bigEndian: key.loadUnaligned(fromByteOffset: prefix, as: UInt64.self))
    }
    var head: UInt64 = 0
    for index in prefix..<max(key.count, prefix) {
        unsafe head |= UInt64(key[index]) << UInt64(56 - 8 * (index - prefix))
    }
    return head
}
