/// A dictionary that grows in small steps. A single table would move all its elements at once, under a lock
/// for which renewals wait: 150 ms at 100,000 leases.
struct ShardedDictionary<Key: Hashable, Value>: Sequence {
    private var shards = [[Key: Value]](repeating: [:], count: 256)
    private(set) var count = 0

    var isEmpty: Bool { count == 0 }

    /// A table mixes a seed of its own into each hash, so the keys of one shard do not collide in it.
    private func shard(of key: Key) -> Int { key.hashValue & (shards.count - 1) }

    subscript(key: Key) -> Value? {
        get { shards[shard(of: key)][key] }
        _modify {
            let place = shard(of: key)
            let before = shards[place].count
            defer { count += shards[place].count - before }
            yield &shards[place][key]
        }
    }

    mutating func removeValue(forKey key: Key) -> Value? { self[key].take() }

    /// Changes each value where it lies, which needs no hash.
    mutating func updateEach(_ change: (Key, inout Value) -> Void) {
        for place in shards.indices {
            var index = shards[place].startIndex
            while index != shards[place].endIndex {
                change(shards[place].keys[index], &shards[place].values[index])
                shards[place].formIndex(after: &index)
            }
        }
    }

    func makeIterator() -> FlattenSequence<[[Key: Value]]>.Iterator { shards.joined().makeIterator() }
}

extension ShardedDictionary: Sendable where Key: Sendable, Value: Sendable {}
