import Wire

/// Appends protobuf fields whose bytes are in an array of their own.
extension [UInt8] {
    /// Left out when empty (proto3).
    mutating func appendField(_ number: Int, _ bytes: [UInt8]) {
        if !bytes.isEmpty { appendField(number, always: bytes) }
    }

    mutating func appendField(_ number: Int, always bytes: [UInt8]) {
        appendBytesTag(number)
        appendVarint(UInt64(bytes.count))
        append(contentsOf: bytes)
    }

    /// A string field, left out when empty.
    mutating func appendField(_ number: Int, _ text: String) { appendField(number, Array(text.utf8)) }
}
