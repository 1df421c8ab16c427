/// Writes compact JSON into bytes, in the order of the calls, and puts the commas in.
///
/// A value with a name is a field of an object; one without is an element of an array, or follows `key`.
/// `omitEmpty:` leaves a field out that is zero, false or empty, as Go's tag of that name does.
@usableFromInline package struct JSONWriter {
    /// What was written. The owner may take bytes away at any point; the writer does not read them.
    @usableFromInline package var bytes: [UInt8] = []
    /// Whether a comma is due before the next field or element.
    @usableFromInline var owesComma = false
    private let escapes: JSONEscapes
    private let drain: (([UInt8]) -> Void)?

    private static let drainSize = 1 << 16

    /// `drain` is given the bytes so far when a long array has made many, so that a large document is not
    /// kept whole. The rest stays in `bytes`.
    package init(_ escapes: JSONEscapes = [], drain: (([UInt8]) -> Void)? = nil) {
        self.escapes = escapes
        self.drain = drain
    }

    /// A writer that has written one object.
    package static func object(_ escapes: JSONEscapes = [], _ fields: (inout Self) -> Void) -> Self {
        var json = JSONWriter(escapes)
        json.bytes.reserveCapacity(256)
        json.object(nil, fields)
        return json
    }

    /// What was written, as a text.
    package var string: String { String(decoding: bytes, as: UTF8.self) }
}

// Objects and arrays.
extension JSONWriter {
    package mutating func object(_ name: String? = nil, _ fields: (inout Self) -> Void) {
        if let name { key(name) }
        beginObject()
        fields(&self)
        endObject()
    }

    /// An array with one value from `each` for every element.
    package mutating func array<Elements: Sequence>(
        _ name: String? = nil, _ elements: Elements, _ each: (inout Self, Elements.Element) -> Void
    ) {
        if let name { key(name) }
        beginArray()
        for element in elements {
            each(&self, element)
            if bytes.count >= Self.drainSize, let drain {
                drain(bytes)
                bytes.removeAll(keepingCapacity: true)
            }
        }
        endArray()
    }

    package mutating func array<Element>(
        _ name: String, omitEmpty elements: [Element], _ each: (inout Self, Element) -> Void
    ) {
        if !elements.isEmpty { array(name, elements, each) }
    }

    /// The name of the field whose value is written next.
    package mutating func key(_ name: String) {
        text(nil, name)
        open(UInt8(ascii: ":"))
    }

    /// The same for a name that was prepared with its quotes and its colon.
    @inlinable package mutating func key(prepared name: [UInt8]) {
        separate()
        bytes += name
        owesComma = false
    }

    @inlinable package mutating func beginObject() {
        separate()
        open(UInt8(ascii: "{"))
    }

    @inlinable package mutating func beginArray() {
        separate()
        open(UInt8(ascii: "["))
    }

    @inlinable package mutating func endObject() { close(UInt8(ascii: "}")) }

    @inlinable package mutating func endArray() { close(UInt8(ascii: "]")) }

    /// Text outside the values, such as the line feed after a document. No comma follows it.
    package mutating func layout(_ text: String) {
        bytes += text.utf8
        owesComma = false
    }

    /// Comes before every value and name.
    @inlinable mutating func separate() {
        if owesComma { bytes.append(UInt8(ascii: ",")) }
        owesComma = true
    }

    @inlinable mutating func open(_ mark: UInt8) {
        bytes.append(mark)
        owesComma = false
    }

    @inlinable mutating func close(_ mark: UInt8) {
        bytes.append(mark)
        owesComma = true
    }
}

// Values.
extension JSONWriter {
    /// A value that is JSON already: `null`, or a number in the caller's form.
    package mutating func raw(_ name: String? = nil, _ value: String) {
        begin(name)
        bytes += value.utf8
    }

    package mutating func flag(_ name: String? = nil, _ value: Bool) { raw(name, value ? "true" : "false") }

    /// An integer of at most 64 bits. `inQuotes`: as a string, which protobuf's JSON wants for 64 bits.
    @inlinable package mutating func number(
        _ name: String? = nil, _ value: some FixedWidthInteger, inQuotes: Bool = false
    ) {
        number(name, magnitude: UInt64(value.magnitude), isNegative: value < 0, inQuotes: inQuotes)
    }

    @usableFromInline mutating func number(
        _ name: String?, magnitude: UInt64, isNegative: Bool, inQuotes: Bool
    ) {
        begin(name)
        if inQuotes { bytes.append(UInt8(ascii: "\"")) }
        if isNegative { bytes.append(UInt8(ascii: "-")) }
        let first = bytes.count
        var rest = magnitude
        repeat {
            bytes.append(UInt8(truncatingIfNeeded: rest % 10) + 0x30)
            rest /= 10
        } while rest > 0
        // The digits came from behind.
        for offset in 0..<(bytes.count - first) / 2 { bytes.swapAt(first + offset, bytes.count - 1 - offset) }
        if inQuotes { bytes.append(UInt8(ascii: "\"")) }
    }

    package mutating func text(_ name: String? = nil, _ value: String) {
        begin(name)
        escapes.quote(value.utf8, into: &bytes)
    }

    /// Bytes that are no UTF-8 become U+FFFD.
    package mutating func text(_ name: String? = nil, utf8 value: [UInt8]) {
        guard value.allSatisfy({ $0 < 0x80 }) else {
            return text(name, String(decoding: value, as: UTF8.self))
        }
        begin(name)
        escapes.quote(value, into: &bytes)
    }

    @usableFromInline package mutating func base64(_ name: String? = nil, _ value: [UInt8]) {
        if let name { key(name) }
        // The span ends with the call.
        unsafe base64(of: value.span.bytes, 0..<value.count)
    }

    package mutating func base64(of value: borrowing RawSpan, _ range: Range<Int>) {
        separate()
        bytes.append(UInt8(ascii: "\""))
        Base64.encode(value, range, into: &bytes)
        bytes.append(UInt8(ascii: "\""))
    }

    package mutating func flag(_ name: String, omitEmpty value: Bool) {
        if value { flag(name, value) }
    }

    @inlinable package mutating func number(_ name: String, omitEmpty value: some FixedWidthInteger) {
        if value != 0 { number(name, value) }
    }

    package mutating func text(_ name: String, omitEmpty value: String) {
        if !value.isEmpty { text(name, value) }
    }

    package mutating func texts(_ name: String, omitEmpty values: [String]) {
        array(name, omitEmpty: values) { $0.text(nil, $1) }
    }

    @inlinable package mutating func base64(_ name: String, omitEmpty value: some Collection<UInt8>) {
        if !value.isEmpty { base64(name, Array(value)) }
    }

    @inline(__always)
    private mutating func begin(_ name: String?) {
        if let name { key(name) }
        separate()
    }
}
