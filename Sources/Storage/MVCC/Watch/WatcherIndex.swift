/// Finds the watchers of a key: those of the single key by its hash, those of ranges by an interval tree.
struct WatcherIndex {
    private var singles: [[UInt8]: [Int]] = [:]
    private var places = ListPlaces()
    private var ranges = IntervalTree()

    mutating func insert(_ slot: Int, _ range: KeyRange) {
        switch range.end {
        case .single: places.append(slot, to: &singles[range.start, default: []])
        case .fromKey: ranges.insert(slot, start: range.start, end: .infinity)
        case .key(let end): ranges.insert(slot, start: range.start, end: .key(end))
        }
    }

    mutating func remove(_ slot: Int, _ range: KeyRange) {
        switch range.end {
        case .single:
            places.remove(slot, from: &singles[range.start, default: []])
            if singles[range.start]?.isEmpty == true { singles[range.start] = nil }
        case .fromKey: ranges.remove(slot, start: range.start, end: .infinity)
        case .key(let end): ranges.remove(slot, start: range.start, end: .key(end))
        }
    }

    /// Appends the slots of all watchers of `key`.
    func find(_ key: [UInt8], into slots: inout [Int]) {
        if let found = singles[key] { slots += found }
        if ranges.count > 0 { ranges.find(key, into: &slots) }
    }
}

/// Where numbers are in their lists, so that removing one takes constant time. Each is in one list, whose
/// order changes.
struct ListPlaces {
    private var places: [Int: Int] = [:]

    mutating func append(_ number: Int, to list: inout [Int]) {
        places[number] = list.count
        list.append(number)
    }

    mutating func remove(_ number: Int, from list: inout [Int]) {
        guard let place = places.removeValue(forKey: number), let last = list.popLast() else {
            fatalError("A watcher was removed from an index that does not have it.")
        }
        if last == number { return }
        list[place] = last
        places[last] = place
    }
}
