/// Tells a cluster from earlier ones with the same ids, by the first request that it has applied after its
/// founding or its restore. Every member arrives at the same value, from the log or from a snapshot.
package struct Lineage: RawRepresentable, Equatable, Sendable {
    /// The index of that request in the upper half, and a checksum of its data in the lower one. Without an
    /// index it is one of the constants below.
    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    /// The state comes from etcd or from an earlier release.
    package static var unknown: Lineage { Lineage(rawValue: 0) }
    /// These two wait for the first request.
    package static var founded: Lineage { Lineage(rawValue: 1) }
    package static var restored: Lineage { Lineage(rawValue: 2) }

    package var isPending: Bool { self == .founded || self == .restored }
    package var isKnown: Bool { rawValue >> 32 != 0 }

    /// The lineage that a pending one becomes by this request.
    package func settled(byRequest data: [UInt8], at index: UInt64) -> Lineage {
        Lineage(rawValue: index << 32 | UInt64(crc32c(UInt32(rawValue), data)))
    }
}
