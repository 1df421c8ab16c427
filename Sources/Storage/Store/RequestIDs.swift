import Invariants
import Raft

/// Creates the ids of the requests of one event loop. They are unique in the cluster, also after a restart.
///
///     bits  63…48  low 16 bits of the member id
///           47…4   microseconds since 1970 when the member started, plus one per id
///            3…0   the event loop that waits for the answer
///
/// An event loop would have to create a million ids per second to get ahead of the clock. So the ids of an
/// earlier start of this member are lower than those of the present one. (etcd counts 256 ids per millisecond
/// and has no bits for the loop. With these bits a busy loop would exceed that, and an entry from before a
/// restart could then be taken for the answer to a new request.)
package struct RequestIDs: Sendable {
    /// The number of event loops that fit into an id: 0…15.
    package static let loopsMax = 16
    /// After so many ids an event loop begins again, so that all stay within the half of the range that
    /// counts as issued.
    package static let cycle: UInt64 = 1 << 43

    /// The part of the ids that all event loops share until the member is started again.
    package struct Boot: Sendable {
        private let base: UInt64
        private let drawn: UInt64

        /// `microseconds` is the present time since 1970. With `drawn` a test skips ids.
        package init(member: MemberID, microseconds: UInt64, drawn: UInt64 = 0) {
            self.drawn = drawn
            base = (member.rawValue << 48) | ((microseconds << 4) & 0xffff_ffff_fff0)
        }

        /// True if `id` was created by this member since its start, so that a request may wait for its
        /// answer.
        package func issued(_ id: UInt64) -> Bool {
            guard id >> 48 == base >> 48 else { return false }
            // The counter of 44 bits starts again every 203 days. An id counts as later than the start if it
            // is less than half of its range ahead.
            return (id &- base) & 0xffff_ffff_ffff < 1 << 47
        }

        /// Returns the ids for the event loop `loop` (0…15).
        package func ids(loop: Int) -> RequestIDs {
            invariant(
                (0..<RequestIDs.loopsMax).contains(loop),
                "Event loop \(loop) does not fit into the ids of requests.")
            return RequestIDs(base: base, loop: UInt64(loop), drawn: drawn)
        }
    }

    private let base: UInt64
    private let loop: UInt64
    private var drawn: UInt64

    private init(base: UInt64, loop: UInt64, drawn: UInt64) {
        (self.base, self.loop, self.drawn) = (base, loop, drawn)
    }

    /// Returns a new id, which is never 0.
    package mutating func draw() -> UInt64 {
        defer { drawn = (drawn + 1) % Self.cycle }
        let id = (base >> 48) << 48 | (base &+ drawn << 4) & 0xffff_ffff_fff0 | loop
        return id == 0 ? 16 : id
    }

    /// The id of the request in the data of a normal entry. Nil if there is none.
    package static func id(in data: [UInt8]) -> UInt64? {
        // The span does not outlive `data`.
        guard let id = unsafe (try? EntryRequest(decoding: data.span.bytes))?.id, id != 0 else { return nil }
        return id
    }

    /// Returns the event loop that waits for the answer to `id`.
    package static func loop(of id: UInt64) -> Int { Int(id & 15) }
}
