/// Base64 (RFC 4648) as JSON carries bytes.
package enum Base64 {
    /// Bytes as text with padding.
    package static func text(_ bytes: [UInt8]) -> String {
        String(decoding: bytes.base64, as: UTF8.self)
    }

    /// Nil for what is no base64.
    package static func bytes(_ text: String) -> [UInt8]? {
        var bytes: [UInt8] = []
        return decodeLeniently(Array(text.utf8)[...], into: &bytes) ? bytes : nil
    }

    /// The six bits of a character, 255 for what is none.
    private static let values: [UInt8] = {
        var values = [UInt8](repeating: 255, count: 256)
        for (value, character) in characters.enumerated() { values[Int(character)] = UInt8(value) }
        return values
    }()

    private static let characters = Array(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)

    /// Decodes the text between `start` and the next quote, and answers where that is; nil, with some bytes
    /// appended, for what is not plain base64 with right padding or none.
    package static func decode(_ json: [UInt8], from start: Int, into output: inout [UInt8]) -> Int? {
        let values = values
        var place = start
        var word: UInt32 = 0
        var count = 0
        while true {
            let value = values[Int(json[place])]
            if value == 255 { break }
            word = word << 6 | UInt32(value)
            place += 1
            count += 1
            if count & 3 == 0 {
                output.append(UInt8(truncatingIfNeeded: word >> 16))
                output.append(UInt8(truncatingIfNeeded: word >> 8))
                output.append(UInt8(truncatingIfNeeded: word))
            }
        }
        let missing = -count & 3
        guard missing < 3 else { return nil }
        if json[place] == UInt8(ascii: "="), missing > 0 {
            let end = place + missing
            guard end < json.count, json[place..<end].allSatisfy({ $0 == UInt8(ascii: "=") }) else {
                return nil
            }
            place = end
        }
        guard json[place] == UInt8(ascii: "\"") else { return nil }
        appendRest(word, count & 3, to: &output)
        return place
    }

    /// Decodes what Go's protojson takes: the URL alphabet if one of its characters is there, line ends
    /// anywhere, padding where the length asks for it. False for everything else.
    package static func decodeLeniently(_ text: ArraySlice<UInt8>, into output: inout [UInt8]) -> Bool {
        let isForURL = text.contains { $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "_") }
        let isPadded = text.count % 4 == 0
        var plain = text.filter { $0 != 0x0a && $0 != 0x0d }
        if isPadded {
            guard plain.count % 4 == 0 else { return false }
            for _ in 0..<2 where plain.last == UInt8(ascii: "=") { plain.removeLast() }
        }
        guard plain.count % 4 != 1 else { return false }
        var word: UInt32 = 0
        for (index, character) in plain.enumerated() {
            let standard = isForURL ? Self.standard(character) : character
            let value = values[Int(standard)]
            if value == 255 { return false }
            word = word << 6 | UInt32(value)
            if index & 3 == 3 {
                output += [16, 8, 0].map { UInt8(truncatingIfNeeded: word >> UInt32($0)) }
            }
        }
        appendRest(word, plain.count & 3, to: &output)
        return true
    }

    /// A character of the URL alphabet in the other one; 0 for one that only that has.
    private static func standard(_ character: UInt8) -> UInt8 {
        switch character {
        case UInt8(ascii: "-"): UInt8(ascii: "+")
        case UInt8(ascii: "_"): UInt8(ascii: "/")
        case UInt8(ascii: "+"), UInt8(ascii: "/"): 0
        default: character
        }
    }

    /// The bytes of two or three last characters.
    private static func appendRest(_ word: UInt32, _ count: Int, to output: inout [UInt8]) {
        if count == 2 { output.append(UInt8(truncatingIfNeeded: word >> 4)) }
        if count == 3 {
            output.append(UInt8(truncatingIfNeeded: word >> 10))
            output.append(UInt8(truncatingIfNeeded: word >> 2))
        }
    }

    /// Appends bytes as text with padding.
    package static func encode(_ bytes: borrowing RawSpan, _ range: Range<Int>, into output: inout [UInt8]) {
        let characters = characters
        output.append(addingCapacity: (range.count + 2) / 3 * 4) { output in
            var place = range.lowerBound
            while place < range.upperBound {
                let count = min(3, range.upperBound - place)
                var word = byte(bytes, place) << 16
                if count > 1 { word |= byte(bytes, place + 1) << 8 }
                if count > 2 { word |= byte(bytes, place + 2) }
                output.append(characters[Int(word >> 18)])
                output.append(characters[Int(word >> 12 & 63)])
                output.append(count > 1 ? characters[Int(word >> 6 & 63)] : UInt8(ascii: "="))
                output.append(count > 2 ? characters[Int(word & 63)] : UInt8(ascii: "="))
                place += 3
            }
        }
    }

    @inline(__always)
    private static func byte(_ bytes: borrowing RawSpan, _ place: Int) -> UInt32 {
        // Bounds are checked.
        UInt32(unsafe bytes.unsafeLoad(fromByteOffset: place, as: UInt8.self))
    }
}

extension [UInt8] {
    /// Reads the standard alphabet with padding; nil for anything else.
    package init?(base64 text: [UInt8]) {
        self = []
        guard text.count % 4 == 0,
            Base64.decode(text + [UInt8(ascii: "\"")], from: 0, into: &self) == text.count
        else { return nil }
    }

    /// The bytes in the standard alphabet, padded.
    package var base64: [UInt8] {
        var text: [UInt8] = []
        // The span ends with the call.
        unsafe Base64.encode(span.bytes, 0..<count, into: &text)
        return text
    }
}
