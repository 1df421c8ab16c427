import Bolt
import Glibc

/// A record of a test.
struct Pair: Equatable {
    var key: [UInt8]
    var value: [UInt8]
}

/// Writes a file of these buckets, which come in order.
func write(_ buckets: [(name: String, pairs: [Pair])], to path: String, pageSize: Int) throws -> UInt64 {
    let descriptor = unsafe open(path, O_RDWR)
    precondition(descriptor >= 0)
    defer { close(descriptor) }
    return try write(buckets, to: .file(descriptor), path: path, pageSize: pageSize).fileSize
}

func write(
    _ buckets: [(name: String, pairs: [Pair])], to destination: BoltWriter.Destination, path: String = "",
    pageSize: Int
) throws -> BoltHead {
    var writer = BoltWriter(to: destination, path: path, pageSize: pageSize)
    for bucket in buckets {
        try writer.begin(bucket: Array(bucket.name.utf8))
        for pair in bucket.pairs {
            try unsafe writer.append(key: pair.key.span.bytes, value: pair.value.span.bytes)
        }
    }
    return try writer.finish()
}

func pairs(of bucket: BoltBucket, in file: BoltFile, _ order: BoltFile.Order = .ascending) throws -> [Pair] {
    var pairs: [Pair] = []
    try file.forEach(in: bucket, order) { key, value in
        pairs.append(
            unsafe Pair(
                key: key.withUnsafeBytes { unsafe Array($0) },
                value: value.withUnsafeBytes { unsafe Array($0) }))
        return true
    }
    return pairs
}

func damages(of file: BoltFile) -> [BoltError] {
    var damages: [BoltError] = []
    _ = file.check { damages.append($0) }
    return damages
}
