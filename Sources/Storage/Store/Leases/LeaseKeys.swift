import MVCC

/// The keys that are attached to leases. They have a lock of their own, for which no renewal waits.
///
/// Invariant: `leaseOfKey[k] == id` exactly when `leases[id].keys` contains `k`, except during a revocation.
struct LeaseKeys {
    /// A key with its hash. An array is hashed byte by byte, and again whenever a table grows.
    struct Key: Hashable {
        let bytes: [UInt8]
        private let digest: Int

        init(_ bytes: [UInt8]) {
            var hasher = Hasher()
            // The buffer does not leave the closure.
            unsafe bytes.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
            self.bytes = bytes
            digest = hasher.finalize()
        }

        static func == (a: Key, b: Key) -> Bool { a.digest == b.digest && a.bytes == b.bytes }

        func hash(into hasher: inout Hasher) { hasher.combine(digest) }
    }

    struct Attached {
        var keys: Set<Key> = []
        /// No key lies outside of these two. They do not move back when a key is detached.
        var bounds: (lowest: [UInt8], highest: [UInt8])?
        /// The number of keys that were ever attached.
        private(set) var insertions = 0
        /// The last few sets that were found to hold every key, and still do.
        private var covers: [KeyIntervals] = []
        /// The last key that was found outside of a set.
        private var outlier: Key?
        private static let coversMax = 4

        /// Whether every key lies in `intervals`, or nil if only a look at each can tell.
        func isKnownToLie(within intervals: KeyIntervals) -> Bool? {
            guard let (lowest, highest) = bounds, !keys.isEmpty else { return true }
            if intervals.contain(key: lowest, rangeEnd: highest + [0]) { return true }
            if let outlier, keys.contains(outlier), !intervals.contain(key: outlier.bytes) { return false }
            return covers.contains(intervals) ? true : nil
        }

        /// Keeps what a look at each key has found after so many `insertions`.
        mutating func remember(_ outlier: Key?, of intervals: KeyIntervals, asOf insertions: Int) {
            if let outlier {
                self.outlier = outlier
            } else if insertions == self.insertions {
                covers = [intervals] + covers.prefix(Self.coversMax - 1)
            }
        }

        /// The keys in ascending order. Most are told apart by the eight bytes behind those that all share.
        var sorted: [[UInt8]] {
            let shared = bounds.map { zip($0.lowest, $0.highest).prefix { $0 == $1 }.count } ?? 0
            let all = keys.map(\.bytes)
            var order = all.indices.map { place in
                let (key, end) = (all[place], shared + 8)
                let head = (shared..<end).reduce(UInt64(0)) { $0 << 8 | UInt64($1 < key.count ? key[$1] : 0) }
                return (head: head, place: place)
            }
            order.sort { $0.head == $1.head ? precedes(all[$0.place], all[$1.place]) : $0.head < $1.head }
            return order.map { all[$0.place] }
        }

        mutating func insert(_ hashed: Key) {
            let key = hashed.bytes
            if keys.isEmpty { bounds = (key, key) }
            keys.insert(hashed)
            insertions += 1
            if !covers.isEmpty { covers.removeAll { !$0.contain(key: key) } }
            guard let (lowest, highest) = bounds else { return }
            if LeaseKeys.precedes(key, lowest) { bounds?.lowest = key }
            if LeaseKeys.precedes(highest, key) { bounds?.highest = key }
        }
    }

    /// Every lease is here.
    var leases = ShardedDictionary<Int64, Attached>()
    var leaseOfKey = ShardedDictionary<Key, Int64>()

    mutating func attach(_ bytes: [UInt8], to id: Int64) {
        let key = Key(bytes)
        let former = leaseOfKey[key]
        if former == (id == 0 ? nil : id) { return }
        if let former {
            let wasThere = leases[former]?.keys.remove(key) != nil
            storedInvariant(
                wasThere,
                "A key of \(bytes.count) bytes belongs to lease \(former), but that lease does not list it.")
        }
        if id == 0 || leases[id] == nil {
            leaseOfKey[key] = nil
        } else {
            leases[id]?.insert(key)
            leaseOfKey[key] = id
        }
    }

    static func precedes(_ a: [UInt8], _ b: [UInt8]) -> Bool {
        // Bytes have no padding.
        unsafe KeyRange.compare(a.span.bytes, b.span.bytes) < 0
    }
}
