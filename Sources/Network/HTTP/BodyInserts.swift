/// Large parts of a body that are not copied into the output of a session. Each has its place in that output,
/// and goes from its owner's array straight into the buffer of the connection.
package struct BodyInserts {
    /// The size of the parts that are not written yet.
    package private(set) var byteCount = 0
    /// In the order of their offsets.
    private var parts: [(offset: Int, bytes: ArraySlice<UInt8>)] = []

    package init() {}

    /// Puts `bytes` before the byte of the output at `offset`, which is not below that of an earlier part.
    /// They are not empty, and more output follows.
    package mutating func add(_ bytes: [UInt8], at offset: Int) {
        parts.append((offset, bytes[...]))
        byteCount += bytes.count
    }

    /// Copies the parts into their places in `output`.
    package consuming func flatten(into output: inout [UInt8]) {
        for part in parts.reversed() { output.insert(contentsOf: part.bytes, at: part.offset) }
    }

    /// Fills `buffer` with `output` from `start` on, which advances, and with the parts at their places.
    /// Returns the number of bytes.
    mutating func write(
        _ output: [UInt8], from start: inout Int, into buffer: UnsafeMutableRawBufferPointer
    ) -> Int {
        var count = 0
        func put(_ bytes: ArraySlice<UInt8>) -> Int {
            let room = unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[count...])
            let taken = bytes.prefix(room.count)
            unsafe taken.withUnsafeBytes { unsafe room.copyMemory(from: $0) }
            count += taken.count
            return taken.count
        }
        while let part = parts.first {
            start += put(output[start..<part.offset])
            let taken = put(part.bytes)
            byteCount -= taken
            guard taken == part.bytes.count else {
                parts[0].bytes = part.bytes.dropFirst(taken)
                return count
            }
            parts.removeFirst()
        }
        start += put(output[start...])
        return count
    }
}
