import EtcdClient
import Wire

/// The number of a lease, in hexadecimal digits; `complaint` says what is wrong, with the reason for its `%`.
func leaseNumber(_ digits: [UInt8], _ complaint: String) throws(Exit) -> Int64 {
    if let number = Int64(String(decoding: digits, as: UTF8.self), radix: 16) { return number }
    throw .badArguments(complaint.filling(numberProblem(digits, "ParseInt")))
}

/// The number of a member, likewise.
func memberNumber(_ digits: [UInt8], _ complaint: String) throws(Exit) -> UInt64 {
    let text = String(decoding: digits, as: UTF8.self)
    if let number = UInt64(text, radix: 16), text.first != "+" { return number }
    throw .badArguments(complaint.filling(numberProblem(digits, "ParseUint")))
}

/// As Go's strconv has it.
private func numberProblem(_ digits: [UInt8], _ function: String) -> String {
    let isNumber = !digits.isEmpty && digits.allSatisfy { Character(UnicodeScalar($0)).isHexDigit }
    return "strconv.\(function): parsing \(goQuoted(digits)): "
        + (isNumber ? "value out of range" : "invalid syntax")
}

extension String {
    fileprivate func filling(_ reason: String) -> String {
        split(separator: "%", maxSplits: 1, omittingEmptySubsequences: false).joined(separator: reason)
    }
}

extension KeyRange {
    /// The keys that a command names: one, `[key, range_end)`, or those its flags make of the one.
    init(_ arguments: [[UInt8]], isPrefix: Bool, isFromKey: Bool) {
        if isPrefix {
            self = .prefix(Bytes(arguments[0]))
        } else if isFromKey {
            self = .from(Bytes(arguments[0]))
        } else if arguments.count > 1 {
            self = .range(from: Bytes(arguments[0]), to: Bytes(arguments[1]))
        } else {
            self = .key(Bytes(arguments[0]))
        }
    }
}
