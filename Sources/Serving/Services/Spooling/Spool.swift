import DequeModule

/// Room outside the memory for answers that would hold a compaction up. All event loops share it.
package protocol SpoolSpace: Sendable {
    /// Reads some of the stored bytes, or returns nil if that fails. Their room is taken while it lives.
    typealias Stored = (Range<Int>) -> [UInt8]?

    /// False while it is full, or while its disk is behind.
    var hasRoom: Bool { get }
    /// True while a read of stored bytes might not return.
    var isStalled: Bool { get }
    /// Returns nil if the bytes cannot be written. It is called soon after `hasRoom` was true.
    func store(_ bytes: [UInt8]) -> Stored?
}

/// The pieces of one answer that are made, and wait in a `SpoolSpace` for their client.
struct Spool {
    /// In a tuple, `read` would be wrapped anew by each partial read (see `StoredCallback`).
    private struct Piece {
        let read: SpoolSpace.Stored
        var unread: Range<Int>
    }

    private let space: any SpoolSpace
    private var pieces: Deque<Piece> = []
    private var hasFailed = false
    private(set) var byteCount = 0

    init(in space: any SpoolSpace) { self.space = space }

    var isEmpty: Bool { pieces.isEmpty }
    /// Whether the first piece has to wait for the disk.
    var isStalled: Bool { !isEmpty && space.isStalled }
    var hasRoom: Bool { !hasFailed && space.hasRoom }

    /// A piece that cannot be written stays in memory, and the spool has no room from then on.
    mutating func append(_ bytes: [UInt8]) {
        let stored = space.store(bytes)
        if stored == nil { hasFailed = true }
        pieces.append(Piece(read: stored ?? { Array(bytes[$0]) }, unread: bytes.indices))
        byteCount += bytes.count
    }

    /// Removes the first piece, or its first `count` bytes. Returns nil if they cannot be read.
    mutating func removeFirst(upTo count: Int) -> [UInt8]? {
        let piece = pieces[0]
        let taken = piece.unread.prefix(count)
        pieces[0].unread.removeFirst(taken.count)
        if pieces[0].unread.isEmpty { pieces.removeFirst() }
        byteCount -= taken.count
        return piece.read(taken)
    }
}
