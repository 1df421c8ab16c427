import EtcdAPI
import FoundationEssentials

/// Gives the pairs of one revision in the order of their keys.
protocol PairCursor: AnyObject {
    func next() async throws -> Pair?
}

/// Gives pairs whose keys all begin with one prefix as if they began with another.
final class MovedCursor: PairCursor {
    private let pairs: any PairCursor
    private let origin: [UInt8]
    private let target: [UInt8]

    init(_ pairs: any PairCursor, from origin: [UInt8], to target: [UInt8]) {
        (self.pairs, self.origin, self.target) = (pairs, origin, target)
    }

    func key(_ original: Data) -> Data { Data(target) + original.dropFirst(origin.count) }

    func next() async throws -> Pair? {
        guard var pair = try await pairs.next() else { return nil }
        if origin != target { pair.key = key(pair.key) }
        return pair
    }
}

/// Walks through two cursors side by side.
struct PairJoin {
    private let cursors: (left: any PairCursor, right: any PairCursor)
    private var heads: (left: Pair?, right: Pair?)

    init(_ left: any PairCursor, _ right: any PairCursor) async throws {
        cursors = (left, right)
        heads = (try await left.next(), try await right.next())
    }

    /// Returns what each side has of the next key, and that of one side which has it.
    mutating func next() async throws -> (left: Pair?, right: Pair?, either: Pair)? {
        var (left, right) = heads
        if let one = left, let other = right, one.key != other.key {
            if one.precedes(other) { right = nil } else { left = nil }
        }
        guard let either = left ?? right else { return nil }
        if left != nil { heads.left = try await cursors.left.next() }
        if right != nil { heads.right = try await cursors.right.next() }
        return (left, right, either)
    }
}
