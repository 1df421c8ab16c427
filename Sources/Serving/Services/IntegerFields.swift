import Wire

/// Fields 1 and 2 of a message that has numbers only, like the requests of the Lease service.
package struct IntegerFields {
    package var first: Int64 = 0
    package var second: Int64 = 0

    package init(decoding bytes: borrowing RawSpan) throws(WireError) {
        var cursor = WireCursor()
        while let field = try cursor.nextInlined(in: bytes) {
            guard case .varint(let value) = field.value else { continue }
            if field.number == 1 { first = Int64(bitPattern: value) }
            if field.number == 2 { second = Int64(bitPattern: value) }
        }
    }
}
