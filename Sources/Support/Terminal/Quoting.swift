import Wire

/// Of each byte the one to four letters of protobuf's text form, the first lowest, and in the bits from 32 up
/// how many there are.
private let protoLetters: [UInt64] = (UInt8.min...UInt8.max).map { byte in
    let letters: [UInt8] =
        switch byte {
        case 0x0a: Array("\\n".utf8)
        case 0x0d: Array("\\r".utf8)
        case 0x09: Array("\\t".utf8)
        case UInt8(ascii: "\""), UInt8(ascii: "\\"): [UInt8(ascii: "\\"), byte]
        case 0x20..<0x7f: [byte]
        default: [UInt8(ascii: "\\"), 0x30 + byte >> 6, 0x30 + byte >> 3 & 7, 0x30 + byte & 7]
        }
    return letters.reversed().reduce(0) { $0 << 8 | UInt64($1) } | UInt64(letters.count) << 32
}

/// Protobuf's text form of bytes, with the quotes: printable ASCII as it is, the usual escapes, the rest in
/// three octal digits.
///
/// A dump of a log is mostly this, so it takes no branch per byte: where values are noise, a processor
/// guesses half of them wrong.
package func appendProtoQuoted(_ bytes: [UInt8], to text: inout [UInt8]) {
    let table = protoLetters
    // Four bytes are stored for each byte, of which one to four count: the last store needs room for four.
    text.append(addingCapacity: 4 * bytes.count + 6) { output in
        // A byte is an index of the table's 256; `used` grows by at most four a byte and two for the quotes.
        unsafe output.withUnsafeMutableBufferPointer { buffer, used in
            unsafe table.withUnsafeBufferPointer { table in
                unsafe buffer[used] = UInt8(ascii: "\"")
                used += 1
                let start = UnsafeMutableRawBufferPointer(buffer)
                for byte in bytes {
                    let letters = unsafe table[Int(byte)]
                    let word = UInt32(truncatingIfNeeded: letters).littleEndian
                    unsafe start.storeBytes(of: word, toByteOffset: used, as: UInt32.self)
                    used += Int(letters >> 32)
                }
                unsafe buffer[used] = UInt8(ascii: "\"")
                used += 1
            }
        }
    }
}

/// `text`, with blanks before it up to `width` characters.
package func padded(_ text: String, _ width: Int) -> String {
    String(repeating: " ", count: max(0, width - text.utf8.count)) + text
}
