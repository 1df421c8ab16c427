import Wire

/// The span of a caller, from its header `traceparent` (W3C Trace Context, level 1):
///
///     00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01
///     version, trace, span, flags: 01 says that the caller keeps the trace
package struct TraceParent: Equatable, Sendable {
    package var trace: TraceID
    package var span: UInt64
    package var isSampled: Bool

    package init(trace: TraceID, span: UInt64, isSampled: Bool) {
        self.trace = trace
        self.span = span
        self.isSampled = isSampled
    }

    /// Nil: the header is not valid, and means nothing. A later version may have more behind the flags.
    package init?(header: [UInt8]) {
        let dash = UInt8(ascii: "-")
        guard header.count >= 55, header[2] == dash, header[35] == dash, header[52] == dash,
            let version = lowerHexNumber(header[0..<2]), version != 255,
            header.count == 55 || version > 0 && header[55] == dash,
            let high = lowerHexNumber(header[3..<19]), let low = lowerHexNumber(header[19..<35]),
            let span = lowerHexNumber(header[36..<52]), let flags = lowerHexNumber(header[53..<55]),
            high != 0 || low != 0, span != 0
        else { return nil }
        self.init(trace: TraceID(high: high, low: low), span: span, isSampled: flags & 1 == 1)
    }

    /// The value of the header `tracestate`, which is passed on as it came. It is dropped if it is no ASCII
    /// text: a collector refuses a whole request because of one text that is not UTF-8.
    package static func state(header: [UInt8]?) -> [UInt8] {
        guard let header, header.allSatisfy({ (0x20...0x7e).contains($0) }) else { return [] }
        return header
    }
}
