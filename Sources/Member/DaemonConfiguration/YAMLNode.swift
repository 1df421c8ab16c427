import GoFlags
import YAML

/// A value of a YAML document, with the line (from 1) at which it starts.
indirect enum YAMLNode: Equatable {
    case scalar(YAMLScalar)
    case sequence([YAMLNode], line: Int)
    /// The entries in the order of the file, those of `<<` in its place. A key may occur more than once.
    case mapping([Entry], line: Int)

    struct Entry: Equatable {
        var key: String
        var value: YAMLNode
    }

    /// The text of a scalar.
    var text: String? {
        guard case .scalar(let scalar) = self else { return nil }
        return scalar.text
    }

    var line: Int {
        switch self {
        case .scalar(let scalar): scalar.line
        case .sequence(_, let line), .mapping(_, let line): line
        }
    }

    /// JSON's name for the kind of the value.
    var kind: String {
        switch self {
        case .mapping: "object"
        case .sequence: "array"
        case .scalar(let scalar): scalar.kind
        }
    }
}

extension YAMLScalar {
    /// JSON's name for the kind, by the words of YAML 1.1 as Go's reader takes them: without numbers to
    /// the base 60 and without dates.
    var kind: String {
        switch tag {
        case nil: if !isPlain { return "string" }
        case "tag:yaml.org,2002:bool": return "bool"
        case "tag:yaml.org,2002:int", "tag:yaml.org,2002:float": return "number"
        case "tag:yaml.org,2002:null": return "null"
        default: return "string"
        }
        if ["", "~", "null", "Null", "NULL"].contains(text) { return "null" }
        return boolean != nil ? "bool" : number != nil ? "number" : "string"
    }

    /// The value of the text as a boolean.
    var boolean: Bool? {
        switch text {
        case "true", "True", "TRUE", "yes", "Yes", "YES", "y", "Y", "on", "On", "ON": true
        case "false", "False", "FALSE", "no", "No", "NO", "n", "N", "off", "Off", "OFF": false
        default: nil
        }
    }

    /// The value of the text as a number, in decimal digits if it is whole (`0x10`, `1e9`, `2.0`).
    /// Underscores after the first character mean nothing. Source: resolve.go of go-yaml v2.
    var number: String? {
        let digits = text.filter { $0 != "_" }
        let magnitude = digits.dropFirst(digits.hasPrefix("-") || digits.hasPrefix("+") ? 1 : 0)
        if [".inf", ".Inf", ".INF", ".nan", ".NaN", ".NAN"].contains(magnitude) { return text }
        guard !text.hasPrefix("_") else { return nil }
        if let value = try? GoValue.signed(digits) { return String(value) }
        if let value = try? GoValue.unsigned(digits, as: UInt.self) { return String(value) }
        guard digits.allSatisfy({ "0123456789.eE+-".contains($0) }), let value = Double(digits) else {
            return nil
        }
        return Int64(exactly: value).map(String.init) ?? UInt64(exactly: value).map(String.init) ?? digits
    }
}
