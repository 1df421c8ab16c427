import Invariants
import MVCC

/// What the calls of one event loop know about the keys of a `Queue`, so that few of them have to walk it.
///
/// The keys before a waiter can only disappear, and it may wait for any one of them. So nothing here needs
/// to be kept up to date: a key is looked up when a call is about to wait for it.
final class KnownQueue {
    struct Place: Equatable {
        let key: [UInt8]
        let createRevision: Int64
    }

    enum Ahead {
        case key([UInt8])
        case nobody
        /// No known key is ahead, but the front of the queue has to be read to be sure.
        case unknown
    }

    /// The open calls that share this object.
    var callCount = 0
    /// The keys of those calls and the front of the queue, the oldest first. Some may be gone.
    private var places: [Place] = []
    /// `places` has every living key that was created up to this revision.
    private var completeRevision: Int64 = 0

    func add(_ place: Place) {
        if index(of: place) == nil { places.insert(place, at: count(before: place.createRevision)) }
    }

    /// Takes the oldest keys of the queue. They include all that were created up to `revision`.
    func add(front: [Place], completeUpTo revision: Int64) {
        for place in front { add(place) }
        completeRevision = max(completeRevision, revision)
    }

    /// Forgets the key of a call that has ended. It may live on, so it stays if it is part of the front.
    func forget(_ place: Place) {
        guard place.createRevision > completeRevision, let index = index(of: place) else { return }
        places.remove(at: index)
    }

    /// Finds the nearest known key that was created before `revision` and still exists.
    func ahead(of revision: Int64, _ reader: KeyspaceReader) throws(MVCCError) -> Ahead {
        invariant(revision <= reader.currentRevision, "A call waits with a key that cannot be read yet.")
        let end = count(before: revision)
        var firstGone = end
        defer { places.removeSubrange(firstGone..<end) }
        while firstGone > 0 {
            let place = places[firstGone - 1]
            if try reader.createRevision(of: place.key) == place.createRevision { return .key(place.key) }
            firstGone -= 1
        }
        return completeRevision >= revision - 1 ? .nobody : .unknown
    }

    private func index(of place: Place) -> Int? {
        places[count(before: place.createRevision)..<count(before: place.createRevision + 1)]
            .firstIndex(of: place)
    }

    private func count(before revision: Int64) -> Int {
        var (low, high) = (0, places.count)
        while low < high {
            let middle = (low + high) / 2
            if places[middle].createRevision < revision { low = middle + 1 } else { high = middle }
        }
        return low
    }
}

extension KeyspaceReader {
    /// Returns nil unless the key exists now. Only the index is read.
    func createRevision(of key: [UInt8]) throws(MVCCError) -> Int64? {
        var options = SelectionOptions()
        options.wantsRecords = false
        let selection = try select(KeyRange(key: key), options: options)
        defer { selection.release() }
        return selection.matches.isEmpty ? nil : selection.matches[0].createRevision
    }
}
