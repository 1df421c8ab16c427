/// A JSON value read from stored bytes or from another member.
package enum JSONValue: Equatable, Sendable {
    case null
    case bool(Bool)
    /// As written: ids are unsigned 64-bit numbers that no floating point holds.
    case number(String)
    case string(String)
    case array([JSONValue])
    case object([String: JSONValue])

    /// Nil unless `bytes` are one valid JSON value.
    package init?(parsing bytes: [UInt8]) {
        var (scanner, end) = (JSONScanner(), 0)
        guard (try? scanner.scan(bytes, from: &end) || scanner.end()) == true,
            bytes[end...].allSatisfy(JSONCursor.isBlank)
        else { return nil }
        var cursor = JSONCursor(bytes, at: 0)
        guard let value = try? cursor.readValue(depth: 0) else { return nil }
        self = value
    }

    /// A member of an object; nil for anything else.
    package subscript(_ name: String) -> JSONValue? {
        if case .object(let members) = self { members[name] } else { nil }
    }

    package var text: String? { if case .string(let text) = self { text } else { nil } }
    package var flag: Bool? { if case .bool(let flag) = self { flag } else { nil } }
    package var unsigned: UInt64? { if case .number(let digits) = self { UInt64(digits) } else { nil } }
    package var number: Double? { if case .number(let digits) = self { Double(digits) } else { nil } }
    package var integer: Int64? { if case .number(let digits) = self { Int64(digits) } else { nil } }
    package var texts: [String]? {
        guard case .array(let values) = self else { return nil }
        return values.compactMap(\.text)
    }
}

extension JSONCursor {
    private static let depthMax = 64

    fileprivate mutating func readValue(depth: Int) throws(MalformedJSON) -> JSONValue {
        guard depth < Self.depthMax else { throw MalformedJSON(text: "exceeded max depth") }
        switch next() {
        case UInt8(ascii: "{"):
            var members: [String: JSONValue] = [:]
            position += 1
            while next() != UInt8(ascii: "}") {
                let name = try readName()
                members[string(name)] = try readValue(depth: depth + 1)
            }
            position += 1
            return .object(members)
        case UInt8(ascii: "["):
            var values: [JSONValue] = []
            position += 1
            while next() != UInt8(ascii: "]") { values.append(try readValue(depth: depth + 1)) }
            position += 1
            return .array(values)
        case UInt8(ascii: "\""):
            let text = try readText()
            return .string(string(text))
        default:
            let start = position
            position = endOfWord(start)
            return switch string(.plain(start..<position)) {
            case "true": .bool(true)
            case "false": .bool(false)
            case "null": .null
            case let digits: .number(digits)
            }
        }
    }

    private func string(_ text: Text) -> String { String(decoding: bytes(of: text), as: UTF8.self) }
}
