import Invariants

/// The queued messages of one call. Each is written after gRPC's prefix:
///
///     offset  size  field
///     0       1     compressed: always 0
///     1       4     length of the message, big-endian
///     5       n     message
///
/// The first message is stored apart from the array, so that a call with one answer needs no array.
/// Invariant: `byteCount` is the number of bytes that `copy` can still return, including the prefixes.
struct OutboundMessages {
    private enum Item {
        case bytes([UInt8])
        case source(Sized)
        /// Bytes of a message that is queued piece by piece. They get no prefix.
        case part([UInt8])

        var size: Int {
            switch self {
            case .bytes(let bytes), .part(let bytes): bytes.count
            case .source(let sized): sized.size
            }
        }
    }

    /// A source and its size when it was queued. It is a class, so that an item is a single pointer, because
    /// items are moved several times.
    private final class Sized {
        let source: any MessageSource
        let size: Int

        init(_ source: any MessageSource) {
            self.source = source
            size = source.size
        }
    }

    static let prefixBytes = 5

    private var first: Item?
    private var rest: [Item] = []
    private var restStart = 0
    /// The number of bytes of the first message, including its prefix, that were copied already.
    private var position = 0
    private(set) var byteCount = 0
    /// The bytes of the queued messages in memory, without those of sources.
    private(set) var heldBytes = 0
    /// The number of queued sources.
    private(set) var sourceCount = 0

    var isEmpty: Bool { first == nil }
    /// The number of messages, including one that was copied in part.
    var count: Int { isEmpty ? 0 : 1 + rest.count - restStart }

    /// The part of `byteCount` that `copy` can return now. A source that is not always ready must be the
    /// first message.
    var readyCount: Int {
        guard sourceCount > 0, case .source(let sized) = first else { return byteCount }
        let ready = sized.source.readyBytes
        if ready >= sized.size - max(0, position - Self.prefixBytes) { return byteCount }
        return ready + max(0, Self.prefixBytes - position)
    }

    /// Lets the first message call `resume` when `readyCount` is no longer 0.
    func whenReady(_ resume: @escaping () -> Void) {
        if case .source(let sized) = first { sized.source.whenReady(resume) }
    }

    mutating func append(_ message: consuming [UInt8]) {
        invariant(
            message.count <= UInt32.max,
            "A message has \(message.count) bytes, but its length has only 32 bits on the wire.")
        heldBytes += message.count
        append(.bytes(message))
    }

    /// Queues the only message of a stream, without gRPC's prefix.
    mutating func append(unframed bytes: consuming [UInt8]) {
        invariant(
            isEmpty && !bytes.isEmpty,
            "A page without gRPC's prefix must be the only message of its stream, and not be empty.")
        append(bytes)
        position = Self.prefixBytes
        byteCount -= Self.prefixBytes
    }

    /// Queues the prefix of a message of `size` bytes and the first of them. The others follow as parts.
    mutating func append(beginning bytes: [UInt8], ofMessage size: Int) {
        invariant(
            size <= UInt32.max, "A message has \(size) bytes, but its length has only 32 bits on the wire.")
        append(
            part: (0..<Self.prefixBytes).reversed().map { UInt8(truncatingIfNeeded: size >> (8 * $0)) }
                + bytes)
    }

    mutating func append(part bytes: consuming [UInt8]) {
        if bytes.isEmpty { return }
        if isEmpty { position = Self.prefixBytes }
        heldBytes += bytes.count
        byteCount -= Self.prefixBytes
        append(.part(bytes))
    }

    mutating func append(_ source: any MessageSource) {
        let sized = Sized(source)
        invariant(
            sized.size <= UInt32.max,
            "A message has \(sized.size) bytes, but its length has only 32 bits on the wire.")
        sourceCount += 1
        append(.source(sized))
    }

    private mutating func append(_ item: consuming Item) {
        byteCount += item.size + Self.prefixBytes
        if first == nil { first = item } else { rest.append(item) }
    }

    /// Removes and returns the first message or part. Nothing of it may have been copied.
    mutating func popFirst() -> GRPCReply? {
        guard let item = first.take() else { return nil }
        let start = if case .part = item { Self.prefixBytes } else { 0 }
        invariant(
            position == start, "A whole message was taken from a queue of which a part was copied already.")
        byteCount -= item.size + Self.prefixBytes - start
        switch item {
        case .bytes(let bytes):
            moveUp(behind: item)
            return .bytes(bytes)
        case .source(let sized):
            sourceCount -= 1
            advance()
            return .source(sized.source)
        case .part(let bytes):
            moveUp(behind: item)
            return .part(bytes)
        }
    }

    /// Copies the next `destination.count` bytes, of which there must be as many. Returns false if a source
    /// has failed.
    mutating func copy(into destination: UnsafeMutableRawBufferPointer) -> Bool {
        invariant(
            destination.count <= byteCount,
            "\(destination.count) bytes were asked for, but the queue has only \(byteCount).")
        var written = 0
        while written < destination.count {
            let room = unsafe UnsafeMutableRawBufferPointer(rebasing: destination[written...])
            guard let count = unsafe copyFromFirst(into: room) else { return false }
            written += count
            byteCount -= count
        }
        return true
    }

    /// Copies as much of the first message as fits. Returns nil if its source has failed.
    private mutating func copyFromFirst(into room: UnsafeMutableRawBufferPointer) -> Int? {
        // `first` is nil meanwhile, so that no reference is counted.
        guard let item = first.take() else { return nil }
        let size = item.size
        var count = 0
        if position < Self.prefixBytes {
            count = unsafe Self.copyPrefix(of: size, from: position, into: room)
        }
        let start = position + count - Self.prefixBytes  // not below 0 unless the room is full
        let end = min(room.count, count + size - start)
        if count < end {
            let part = unsafe UnsafeMutableRawBufferPointer(rebasing: room[count..<end])
            guard let copied = unsafe Self.copyBody(of: item, from: start, into: part) else {
                first = item
                return nil
            }
            count += copied
        }
        position += count
        if position == size + Self.prefixBytes { moveUp(behind: item) } else { first = item }
        return count
    }

    /// Copies the bytes of the message from `start` on. Returns nil if the source has failed.
    private static func copyBody(of item: Item, from start: Int, into part: UnsafeMutableRawBufferPointer)
        -> Int?
    {
        switch item {
        case .bytes(let bytes), .part(let bytes):
            unsafe bytes.withUnsafeBytes {
                unsafe part.copyMemory(from: .init(rebasing: $0[start..<start + part.count]))
            }
            return part.count
        case .source(let sized):
            let count = unsafe sized.source.fill(part)
            invariant(
                count >= 0 && count <= part.count,
                "A source says that it wrote \(count) bytes into a buffer of \(part.count).")
            return count == 0 ? nil : count
        }
    }

    private static func copyPrefix(of size: Int, from start: Int, into room: UnsafeMutableRawBufferPointer)
        -> Int
    {
        if start == 0, room.count >= prefixBytes {
            unsafe room[0] = 0
            unsafe room.storeBytes(of: UInt32(size).bigEndian, toByteOffset: 1, as: UInt32.self)
            return prefixBytes
        }
        let prefix = UInt64(size)  // the compressed flag and the length are one 40-bit number
        let count = min(room.count, prefixBytes - start)
        for index in 0..<count {
            let shift = UInt64(8 * (prefixBytes - 1 - start - index))
            unsafe room[index] = UInt8(truncatingIfNeeded: prefix >> shift)
        }
        return count
    }

    /// Releases `item`, which was the first message, and makes the next one the first.
    private mutating func moveUp(behind item: Item) {
        forget(item)
        advance()
    }

    private mutating func advance() {
        position = 0
        if rest.isEmpty { return }
        guard restStart < rest.count else {
            rest.removeAll(keepingCapacity: true)
            restStart = 0
            return
        }
        first = rest[restStart]
        // The array must not hold a message that is written.
        rest[restStart] = .bytes([])
        if case .part? = first { position = Self.prefixBytes }
        restStart += 1
        if restStart > 32, restStart * 2 > rest.count {
            rest.removeFirst(restStart)
            restStart = 0
        }
    }

    private mutating func forget(_ item: Item) {
        switch item {
        case .bytes(let bytes), .part(let bytes): heldBytes -= bytes.count
        case .source(let sized):
            sourceCount -= 1
            sized.source.released()
        }
    }

    /// Removes all messages and releases their sources.
    mutating func removeAll() {
        while let item = first.take() { moveUp(behind: item) }
        byteCount = 0
    }
}
