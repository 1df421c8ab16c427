import Backend
import Glibc
@testable import MVCC
import TestSupport
import Wire

extension Keyspace {
    /// The keys of the database in this directory; a new one if there is none.
    convenience init(in scratch: Scratch) throws {
        try self.init(environment: Environment(path: scratch.database))
    }

    /// A write of its own with one put.
    func put(_ key: [UInt8], _ value: [UInt8], lease: Int64 = 0) {
        var write = beginWrite()
        write.put(key: key, value: value, lease: lease)
        write.commit()
    }

    func put(_ key: String, _ value: String, lease: Int64 = 0) { put(bytes(key), bytes(value), lease: lease) }

    func delete(_ range: KeyRange) throws -> Deletion {
        var write = beginWrite()
        let deletion = try write.delete(range)
        write.commit()
        return deletion
    }
}

/// Flushes until nothing is left to do.
func drain(_ keyspace: Keyspace, _ flusher: inout Flusher, position: UInt64 = 0) throws {
    keyspace.enqueueFlush([], position: position)
    while try flusher.flush().hasMore {}
}

/// A load with everything that is flushed of a keyspace.
func fill(_ load: consuming BulkLoad, from source: Keyspace) throws -> BulkLoad {
    let transaction = try source.environment.read()
    for bucket in Bucket.allCases {
        var records: [(key: [UInt8], value: [UInt8])] = []
        try transaction.forEach(bucket) { key, value in
            records.append((key.copied(), value.copied()))
            return true
        }
        for record in records { try load.add(bucket, key: record.key, value: record.value) }
    }
    return load
}

/// What is flushed of `source`, ready to replace `target`.
func copy(of source: Keyspace, for target: Keyspace) throws -> KeyspaceReplacement {
    let load = try fill(BulkLoad(replacing: target.environment.path), from: source)
    return try KeyspaceReplacement(load.finish(beside: target.environment))
}
