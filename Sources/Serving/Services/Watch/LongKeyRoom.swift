import Synchronization

/// Bounds the memory of all watchers of a member whose keys are unusually long. The others need none of it,
/// so a client that has used it up refuses nothing to them.
final class LongKeyRoom: Sendable {
    /// The bytes of a watcher's key and range end that are not counted.
    static let freeBytes = 4 << 10
    static let bytesMax = 64 << 20
    static let refusal = "etcdserver: too many watchers with long keys"

    /// What one watcher holds, until it ends.
    final class Share {
        private let room: LongKeyRoom
        private let bytes: Int

        /// Nil if there is no room.
        init?(of room: LongKeyRoom, bytes: Int) {
            let fits = room.used.withLock { used in
                guard used + bytes <= LongKeyRoom.bytesMax else { return false }
                used += bytes
                return true
            }
            guard fits else { return nil }
            (self.room, self.bytes) = (room, bytes)
        }

        deinit { room.used.withLock { [bytes] in $0 -= bytes } }
    }

    private let used = Mutex(0)
}
