import EtcdAPI
import Invariants
import Wire

/// A prefix that all keys of the clients have, and that they never see (--namespace).
///
/// Requests get it on their way to the cluster, answers lose it on their way back; all other fields pass as
/// they are. A key that is missing stays missing, and the cluster refuses it. A name that is missing
/// becomes the prefix, because the cluster would accept it. Source: etcd client/v3/namespace.
struct Namespace: Sendable {
    private let prefix: [UInt8]
    /// The first key behind all of the namespace; `\0` where there is none.
    private let end: [UInt8]

    /// A nested Txn is two messages deep.
    private static let depthMax = 2 * RequestSchema.nestingMax

    /// Why a message cannot be rewritten.
    typealias Fault = RequestSchema.Fault

    private enum Direction { case inward, outward }

    init(_ prefix: [UInt8]) {
        invariant(!prefix.isEmpty, "A namespace was made with an empty prefix, which separates no keys.")
        self.prefix = prefix
        var end = prefix
        while end.last == 0xff { end.removeLast() }
        if let last = end.popLast() { end.append(last + 1) } else { end = [0] }
        self.end = end
    }

    /// A client's request, as the cluster is asked.
    func entering(_ shape: Shape, _ message: borrowing RawSpan) throws(Fault) -> [UInt8] {
        var output: [UInt8] = []
        // Of a field that comes twice the last counts, so this one does only where the client sent none.
        if shape == .queue { output.appendField(1, always: prefix) }
        try rewrite(shape, message, 0..<message.byteCount, .inward, into: &output)
        return output
    }

    /// The cluster's answer, as the client sees it.
    func leaving(_ shape: Shape, _ message: borrowing RawSpan) throws(Fault) -> [UInt8] {
        var output: [UInt8] = []
        output.reserveCapacity(message.byteCount)
        try rewrite(shape, message, 0..<message.byteCount, .outward, into: &output)
        return output
    }

    /// A range of the client's keys, as the cluster has them.
    func range(_ key: [UInt8], _ rangeEnd: [UInt8]) -> (key: [UInt8], rangeEnd: [UInt8]) {
        (prefix + key, rangeEnd == [0] ? end : rangeEnd.isEmpty ? [] : prefix + rangeEnd)
    }

    private func rewrite(
        _ shape: Shape, _ bytes: borrowing RawSpan, _ range: Range<Int>, _ direction: Direction,
        depth: Int = 0, into output: inout [UInt8]
    ) throws(Fault) {
        guard depth <= Self.depthMax else { throw .tooDeep }
        var cursor = WireCursor(range: range)
        var start = range.lowerBound
        while start < range.upperBound {
            guard let field = try? cursor.next(in: bytes) else { throw .malformed }
            defer { start = cursor.offset }
            guard case .bytes(let place) = field.value, let part = shape.part(field.number) else {
                output.appendSpan(bytes.extracting(start..<cursor.offset))
                continue
            }
            if case .message(let inner) = part {
                var nested: [UInt8] = []
                try rewrite(inner, bytes, place, direction, depth: depth + 1, into: &nested)
                output.appendField(field.number, always: nested)
            } else if let text = renamed(part, bytes.extracting(place).copied(), direction) {
                output.appendField(field.number, always: text)
            }
        }
    }

    /// A key or the end of a range; nil: it is none of the client's business.
    private func renamed(_ part: Shape.Part, _ text: [UInt8], _ direction: Direction) -> [UInt8]? {
        if direction == .outward {
            if text.starts(with: prefix) { return Array(text.dropFirst(prefix.count)) }
            if case .attachedKey = part { return nil }
            return text
        }
        if case .name = part { return prefix + text }
        if text.isEmpty { return text }
        if case .rangeEnd = part, text == [0] { return end }
        return prefix + text
    }
}
