import Wire

/// What a terminal may be shown of bytes that anybody may have written: text as it is, and what would move
/// its cursor, change its colours or its title as `\x1b`.
struct VisibleText {
    /// The start of a letter whose end has not come yet.
    private var rest: [UInt8] = []

    /// `isWhole`: nothing follows.
    mutating func escaped(_ bytes: [UInt8], isWhole: Bool) -> [UInt8] {
        let bytes = rest + bytes
        rest = []
        var output: [UInt8] = []
        output.reserveCapacity(bytes.count)
        var place = 0
        while place < bytes.count {
            let count = Self.letterBytes(bytes[place])
            let end = min(place + count, bytes.count)
            if end - place < count, !isWhole {
                rest = Array(bytes[place...])
                break
            }
            if Self.isText(bytes[place..<end]) {
                output += bytes[place..<end]
                place = end
            } else {
                output += "\\x\(hexByte(bytes[place]))".utf8
                place += 1
            }
        }
        return output
    }

    /// How many bytes a letter has that begins so (RFC 3629 section 3).
    private static func letterBytes(_ first: UInt8) -> Int {
        switch first {
        case 0xc2...0xdf: 2
        case 0xe0...0xef: 3
        case 0xf0...0xf4: 4
        default: 1
        }
    }

    private static func isText(_ letter: ArraySlice<UInt8>) -> Bool {
        guard let scalar = String(validating: letter, as: UTF8.self)?.unicodeScalars.first else {
            return false
        }
        return !scalar.steersTerminal
    }
}
