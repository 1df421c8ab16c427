/// Reads the elements of ASN.1 in its distinguished encoding (X.690), one after the other.
///
/// OpenSSL also accepts other encodings, and forgives a malformed extension. Go does neither, so the fields
/// that decide about a certificate are read here.
struct DER {
    enum Tag {
        static let boolean: UInt8 = 1
        static let integer: UInt8 = 2
        static let bitString: UInt8 = 3
        static let octetString: UInt8 = 4
        static let null: UInt8 = 5
        static let identifier: UInt8 = 6
        static let sequence: UInt8 = 0x30
        static let set: UInt8 = 0x31

        /// The tag `[number]` of a value.
        static func field(_ number: UInt8) -> UInt8 { 0x80 | number }
        /// The tag `[number]` around further elements.
        static func group(_ number: UInt8) -> UInt8 { 0xa0 | number }
    }

    /// The bytes that have not been read.
    private(set) var bytes: ArraySlice<UInt8>
    /// What the bytes are, for the text of an error.
    var part: String

    init(_ bytes: ArraySlice<UInt8>, part: String) {
        self.bytes = bytes
        self.part = part
    }

    var isEmpty: Bool { bytes.isEmpty }
    var malformed: CertificateError { CertificateError("malformed \(part)") }

    /// The next element, whatever its tag is.
    mutating func any() throws(CertificateError) -> (tag: UInt8, content: DER) {
        guard let tag = bytes.popFirst(), tag & 0x1f != 0x1f, let first = bytes.popFirst() else {
            throw malformed
        }
        var size = Int(first)
        if first >= 0x80 {
            let digits = bytes.prefix(size - 0x80)
            guard digits.count == size - 0x80, digits.count <= 4, digits.first != 0 else { throw malformed }
            size = digits.reduce(0) { $0 << 8 | Int($1) }
            guard size >= 0x80 else { throw malformed }
            bytes = bytes.dropFirst(digits.count)
        }
        guard size <= bytes.count else { throw malformed }
        defer { bytes = bytes.dropFirst(size) }
        return (tag, DER(bytes.prefix(size), part: part))
    }

    /// The content of the next element, which must have this tag.
    mutating func read(_ tag: UInt8) throws(CertificateError) -> DER {
        guard let content = try optional(tag) else { throw malformed }
        return content
    }

    /// The content of the next element if it has this tag. Otherwise nothing is read.
    mutating func optional(_ tag: UInt8) throws(CertificateError) -> DER? {
        bytes.first == tag ? try any().content : nil
    }

    /// The contents of all remaining elements, which must have this tag.
    func all(_ tag: UInt8) throws(CertificateError) -> [DER] {
        var rest = self
        var contents: [DER] = []
        while !rest.isEmpty { contents.append(try rest.read(tag)) }
        return contents
    }

    /// A boolean that is left out when it is false.
    mutating func flag() throws(CertificateError) -> Bool {
        guard let value = try optional(Tag.boolean)?.bytes else { return false }
        guard value == [0] || value == [0xff] else { throw malformed }
        return value == [0xff]
    }

    /// An integer of any size, in two's complement with the highest byte first.
    mutating func number(_ tag: UInt8 = Tag.integer) throws(CertificateError) -> ArraySlice<UInt8> {
        let digits = try read(tag).bytes
        guard let first = digits.first else { throw malformed }
        if let second = digits.dropFirst().first, first == (second < 0x80 ? 0 : 0xff) { throw malformed }
        return digits
    }

    /// An integer, or nil if the next element has another tag.
    mutating func integer(_ tag: UInt8 = Tag.integer) throws(CertificateError) -> Int? {
        guard bytes.first == tag else { return nil }
        let digits = try number(tag)
        guard digits.count <= 8 else { throw malformed }
        return digits.reduce(digits[digits.startIndex] < 0x80 ? 0 : -1) { $0 << 8 | Int($1) }
    }

    /// The bytes of a bit string. Its first bit is the highest one of the first byte.
    mutating func bits() throws(CertificateError) -> ArraySlice<UInt8> {
        var bits = try read(Tag.bitString).bytes
        guard let unused = bits.popFirst(), unused < 8, (bits.last ?? 0xff).trailingZeroBitCount >= unused
        else { throw malformed }
        return bits
    }

    /// An object identifier, such as `2.5.29.17`. As in Go, each of its numbers must fit into 31 bits.
    mutating func identifier() throws(CertificateError) -> String {
        let digits = try read(Tag.identifier).bytes
        guard let last = digits.last, last < 0x80 else { throw malformed }
        var (text, number) = ("", 0)
        for digit in digits {
            number = number << 7 | Int(digit & 0x7f)
            guard number < 1 << 31, number != 0 || digit == 0 else { throw malformed }
            if digit >= 0x80 { continue }
            // The first number holds the first two.
            let first = min(number / 40, 2)
            text += text.isEmpty ? "\(first).\(number - 40 * first)" : ".\(number)"
            number = 0
        }
        return text
    }
}
