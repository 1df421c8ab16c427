import Replication
import RunningMember
import Services
import Synchronization

/// A `SpoolSpace` in memory, in which some writes fail.
final class SimulatedSpoolSpace: SpoolSpace {
    private final class Piece {
        let bytes: [UInt8]
        let space: SimulatedSpoolSpace

        init(_ bytes: [UInt8], in space: SimulatedSpoolSpace) {
            (self.bytes, self.space) = (bytes, space)
            space.used.add(bytes.count, ordering: .relaxed)
        }

        deinit { space.used.subtract(bytes.count, ordering: .relaxed) }
    }

    private static let writesPerFailure = 50
    private let capacity: Int
    private let status: MemberStatus
    private let used = Atomic(0)
    private let writeCount = Atomic(0)

    init(capacity: Int, status: MemberStatus) { (self.capacity, self.status) = (capacity, status) }

    var byteCount: Int { used.load(ordering: .relaxed) }
    var hasRoom: Bool { byteCount < capacity }
    var isStalled: Bool { status.health.isWALStalled }

    func store(_ bytes: [UInt8]) -> Stored? {
        if writeCount.add(1, ordering: .relaxed).newValue.isMultiple(of: Self.writesPerFailure) { return nil }
        let piece = Piece(bytes, in: self)
        return { Array(piece.bytes[$0]) }
    }
}
