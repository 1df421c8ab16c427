import Wire

/// Events ready to be appended to a WatchResponse: each is field 11, tag and length included.
///
/// Copies share one object, so that a thousand watchers of one key share one encoding.
@usableFromInline package struct WatchEvents {
    /// At least one event.
    @usableFromInline final class Content {
        @usableFromInline var bytes: [UInt8]
        /// Where each event but the last ends.
        @usableFromInline var borders: [Int] = []
        /// Whether it is a slice whose last event goes on in the next one.
        @usableFromInline var isCut = false

        init(_ bytes: [UInt8]) { self.bytes = bytes }

        func append(_ other: Content) {
            let base = bytes.count
            bytes += other.bytes
            borders.append(base)
            for border in other.borders { borders.append(base + border) }
        }

        func copy() -> Content {
            let copy = Content(bytes)
            copy.borders = borders
            return copy
        }
    }

    /// Nil when there are none.
    @usableFromInline var content: Content?

    @inlinable package init() {}

    @inlinable package var bytes: [UInt8] { content?.bytes ?? [] }
    /// Where each event ends in `bytes`, ascending; a response may be split there (`fragment`).
    package var ends: [Int] { content.map { $0.borders + [$0.bytes.count] } ?? [] }
    @inlinable package var isEmpty: Bool { content == nil }
    @inlinable package var count: Int { content.map { $0.borders.count + ($0.isCut ? 0 : 1) } ?? 0 }
    @inlinable package var byteCount: Int { content?.bytes.count ?? 0 }

    /// Whether both are copies of one value. The bytes are not compared, so it may be false for equal ones.
    @inlinable package func sharesBytes(with other: WatchEvents) -> Bool { content === other.content }

    mutating func append(_ other: WatchEvents) {
        guard let added = other.content else { return }
        // The first events of a response are taken over without copying.
        if content == nil {
            content = added
            return
        }
        if !isKnownUniquelyReferenced(&content) { content = content?.copy() }
        content?.append(added)
    }

    /// Up to `count` bytes from `start` on, which may begin and end inside an event. It counts the events
    /// that end in it.
    func slice(from start: Int, count: Int) -> WatchEvents {
        let end = min(byteCount, start + count)
        var slice = WatchEvents()
        guard start < end else { return slice }
        slice.content = Content(Array(bytes[start..<end]))
        slice.content?.borders = ends.filter { start < $0 && $0 < end }.map { $0 - start }
        slice.content?.isCut = !ends.contains(end)
        return slice
    }

    /// One event of the log: `record` is the stored KeyValue, for a tombstone its key only (the answer
    /// then gets `modRevision`, as etcd's DELETE events have it). `previous` is a stored KeyValue.
    init(
        isTombstone: Bool, record: borrowing RawSpan, modRevision: Int64, previous: [UInt8]?
    ) {
        let revisionSize = isTombstone ? 1 + varintSize(UInt64(bitPattern: modRevision)) : 0
        let pairSize = record.byteCount + revisionSize
        var size = (isTombstone ? 2 : 0) + 1 + varintSize(UInt64(pairSize)) + pairSize
        if let previous { size += 1 + varintSize(UInt64(previous.count)) + previous.count }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(1 + varintSize(UInt64(size)) + size)
        bytes.appendBytesTag(11)
        bytes.appendVarint(UInt64(size))
        if isTombstone { bytes.appendField(1, always: 1) }
        bytes.appendBytesTag(2)
        bytes.appendVarint(UInt64(pairSize))
        bytes.appendSpan(record)
        if isTombstone { bytes.appendField(3, modRevision) }
        if let previous { bytes.appendField(3, always: previous) }
        content = Content(bytes)
    }
}

/// Receives the events of the hub for its watchers. It is called only by `WatchHub.advance`.
package protocol WatchSink: AnyObject {
    /// The bytes that the watcher's stream takes now. After 0 the hub keeps the watcher's place until
    /// `WatchHub.resume`.
    func room(for watcher: WatcherID) -> Int
    /// Asked before the first part of a delivery of `size` bytes. After false the watcher waits for `resume`.
    func mayBegin(_ watcher: WatcherID, with part: WatchEvents, of size: Int) -> Bool
    /// Whether the watcher's next revision has to come in parts, of which none is larger than its `room`.
    func takesSlices(_ watcher: WatcherID) -> Bool
    /// The size of events in the form in which the watcher's client gets them; 0 if that is protobuf.
    func textSize(of part: WatchEvents, for watcher: WatcherID) -> Int
    /// Tells the sum of `textSize` over all parts, right before the first one is delivered.
    func announce(textSize: Int, for watcher: WatcherID)

    /// Takes events of a watcher: whole revisions, ascending, each once. `revision` belongs into the
    /// response's header, and the watcher lacks no event up to it. False when the watcher's stream has no
    /// room: nothing was taken then, and the hub keeps the watcher's place until `WatchHub.resume`.
    func deliver(_ watcher: WatcherID, revision: Int64, events: WatchEvents) -> Bool

    /// Takes the next part of the events of one revision, which have `size` bytes together. The stream has
    /// said that it has room.
    func deliver(_ watcher: WatcherID, revision: Int64, part: WatchEvents, of size: Int)

    /// A watcher whose client has kept up falls behind, and will get several revisions at a time.
    func waitsForDisk(_ watcher: WatcherID)

    /// The watcher ended because what it should see next is compacted; it is gone from the hub. This may
    /// come between two parts.
    func compacted(_ watcher: WatcherID, compactRevision: Int64)
}

extension WatchSink {
    package func mayBegin(_ watcher: WatcherID, with part: WatchEvents, of size: Int) -> Bool { true }
    package func waitsForDisk(_ watcher: WatcherID) {}
    package func takesSlices(_ watcher: WatcherID) -> Bool { false }
    package func textSize(of part: WatchEvents, for watcher: WatcherID) -> Int { 0 }
    package func announce(textSize: Int, for watcher: WatcherID) {}
}
