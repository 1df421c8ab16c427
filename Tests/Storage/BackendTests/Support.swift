import Backend
import Glibc
import TestSupport

extension Environment {
    convenience init(path: String, isCompressing: Bool) throws {
        var options = Options()
        options.isSynced = false
        options.compression = isCompressing ? ValueCompression() : nil
        try self.init(path: path, options: options)
    }

    func put(_ bucket: Bucket, _ key: String, _ value: [UInt8]) throws {
        var transaction = try write()
        try transaction.put(bucket, bytes(key), value)
        try transaction.commit()
    }

    /// Every record of every bucket.
    func contents() throws -> [[UInt8]: [UInt8]] {
        var found: [[UInt8]: [UInt8]] = [:]
        let transaction = try read()
        for bucket in Bucket.allCases {
            try transaction.forEach(bucket) { key, value in
                let name = bytes(bucket.name + "/") + (unsafe key.withUnsafeBytes { unsafe [UInt8]($0) })
                found[name] = unsafe value.withUnsafeBytes { unsafe [UInt8]($0) }
                return true
            }
        }
        return found
    }
}

/// A key of bucket `key`.
func revision(_ number: Int) -> [UInt8] {
    withUnsafeBytes(of: number.bigEndian) { Array($0) } + [0, 0, 0, 0]
}

/// Stores each value under the revision of its number; nil deletes.
func makeEdits(_ changes: [(Int, [UInt8]?)]) -> RecordEdits {
    var edits = RecordEdits()
    for (number, value) in changes {
        if let value {
            edits.put(revision(number), value)
        } else {
            revision(number).withUnsafeBytes { edits.delete($0) }
        }
    }
    return edits
}

extension Environment {
    func edit(_ changes: [(Int, [UInt8]?)]) throws {
        var transaction = try write()
        try transaction.apply(makeEdits(changes))
        try transaction.commit()
    }
}
