import MVCC

/// The keys that are attached to leases. They have a lock of their own, for which no renewal waits.
///
/// Invariant: `leaseOfKey[k] == id` exactly when `leases[id].keys` contains `k`, except during a revocation.
struct LeaseKeys {
    struct Attached {
        var keys: Set<[UInt8]> = []
        /// No key lies outside of these two. They do not move back when a key is detached.
        var bounds: (lowest: [UInt8], highest: [UInt8])?

        mutating func insert(_ key: [UInt8]) {
            if keys.isEmpty { bounds = (key, key) }
            keys.insert(key)
            guard let (lowest, highest) = bounds else { return }
            if LeaseKeys.precedes(key, lowest) { bounds?.lowest = key }
            if LeaseKeys.precedes(highest, key) { bounds?.highest = key }
        }
    }

    /// Every lease is here.
    var leases: [Int64: Attached] = [:]
    var leaseOfKey: [[UInt8]: Int64] = [:]

    mutating func attach(_ key: [UInt8], to id: Int64) {
        let former = leaseOfKey[key]
        if former == (id == 0 ? nil : id) { return }
        if let former {
            let wasThere = leases[former]?.keys.remove(key) != nil
            storedInvariant(
                wasThere,
                "A key of \(key.count) bytes belongs to lease \(former), but that lease does not list it.")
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
