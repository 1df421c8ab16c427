import GoFlags
import Telemetry
import Wire

/// What a flag may hold, read and shown as Go's pflag does. Texts are bytes: a key is no text.
protocol FlagValue: Sendable {
    /// As the help names it; empty for a switch.
    static var typeName: String { get }
    /// `previous`: what an earlier use of the flag gave, for lists.
    static func read(_ text: [UInt8], previous: Self?) throws(FlagProblem) -> Self
    /// As the help shows a default; nil: not worth showing.
    var shownDefault: String? { get }
}

/// Why a text is no value, in Go's words.
struct FlagProblem: Error {
    let description: String
    init(_ description: String) { self.description = description }

    /// For a number that there is none of, or that is too large.
    init(number text: [UInt8], isNumber: Bool) {
        let reason = isNumber ? "value out of range" : "invalid syntax"
        description = "strconv.ParseInt: parsing \(goQuoted(text)): \(reason)"
    }
}

extension Bool: FlagValue {
    static var typeName: String { "" }

    static func read(_ text: [UInt8], previous: Bool?) throws(FlagProblem) -> Bool {
        if let value = GoValue.boolean(String(decoding: text, as: UTF8.self)) { return value }
        throw FlagProblem("strconv.ParseBool: parsing \(goQuoted(text)): invalid syntax")
    }

    var shownDefault: String? { self ? "true" : nil }
}

extension Int64: FlagValue {
    static var typeName: String { "int" }

    static func read(_ text: [UInt8], previous: Int64?) throws(FlagProblem) -> Int64 {
        do throws(ValueError) {
            return Int64(try GoValue.signed(String(decoding: text, as: UTF8.self)))
        } catch {
            throw FlagProblem(number: text, isNumber: error == .range)
        }
    }

    var shownDefault: String? { self == 0 ? nil : String(self) }

    /// An argument that is a decimal number.
    static func decimal(_ text: [UInt8]) throws(FlagProblem) -> Int64 {
        if let number = Int64(String(decoding: text, as: UTF8.self)) { return number }
        let digits = text.drop { $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "+") }
        throw FlagProblem(
            number: text, isNumber: !digits.isEmpty && digits.allSatisfy { (0x30...0x39).contains($0) })
    }
}

extension Duration: FlagValue {
    static var typeName: String { "duration" }

    static func read(_ text: [UInt8], previous: Duration?) throws(FlagProblem) -> Duration {
        if let nanoseconds = GoDuration.nanoseconds(String(decoding: text, as: UTF8.self)) {
            return .nanoseconds(nanoseconds)
        }
        throw FlagProblem("time: invalid duration \(goQuoted(text))")
    }

    var shownDefault: String? { self == .zero ? nil : goText }
}

extension [UInt8]: FlagValue {
    static var typeName: String { "string" }

    static func read(_ text: [UInt8], previous: [UInt8]?) throws(FlagProblem) -> [UInt8] { text }

    var shownDefault: String? { isEmpty ? nil : goQuoted(self) }
}

/// Several texts, with commas between them or one at each use of the flag.
struct TextList: FlagValue {
    var texts: [String]

    static var typeName: String { "strings" }

    static func read(_ text: [UInt8], previous: TextList?) throws(FlagProblem) -> TextList {
        TextList(texts: (previous?.texts ?? []) + GoValue.list(String(decoding: text, as: UTF8.self)))
    }

    var shownDefault: String? { texts.isEmpty ? nil : "[" + texts.joined(separator: ",") + "]" }
}
