/// Takes a text in Go's quotes off the front (`"a\n"`, or raw between backquotes) and answers what it says
/// (strconv.Unquote); nil, with nothing taken, where none stands there or an escape is none of Go's.
package func takeGoQuoted(_ text: inout ArraySlice<UInt8>) -> [UInt8]? {
    var rest = text
    let mark = rest.popFirst()
    var bytes: [UInt8] = []
    while let byte = rest.popFirst() {
        if byte == mark {
            text = rest
            return bytes
        }
        if mark == UInt8(ascii: "`") || mark == UInt8(ascii: "\"") && byte != UInt8(ascii: "\\") {
            bytes.append(byte)
        } else {
            guard mark == UInt8(ascii: "\""), let escaped = takeEscape(&rest) else { return nil }
            bytes += escaped
        }
    }
    return nil
}

/// What follows a backslash.
private func takeEscape(_ rest: inout ArraySlice<UInt8>) -> [UInt8]? {
    guard let letter = rest.popFirst() else { return nil }
    switch Character(UnicodeScalar(letter)) {
    case "a": return [7]
    case "b": return [8]
    case "f": return [12]
    case "n": return [10]
    case "r": return [13]
    case "t": return [9]
    case "v": return [11]
    case "\\", "\"": return [letter]
    case "x": return takeNumber(&rest, digits: 2, radix: 16).flatMap { UInt8(exactly: $0) }.map { [$0] }
    case "u": return takeNumber(&rest, digits: 4, radix: 16).flatMap(utf8)
    case "U": return takeNumber(&rest, digits: 8, radix: 16).flatMap(utf8)
    case "0"..."7":
        rest = text(rest, startingWith: letter)
        return takeNumber(&rest, digits: 3, radix: 8).flatMap { UInt8(exactly: $0) }.map { [$0] }
    default: return nil
    }
}

private func text(_ rest: ArraySlice<UInt8>, startingWith letter: UInt8) -> ArraySlice<UInt8> {
    [letter] + rest
}

private func takeNumber(_ rest: inout ArraySlice<UInt8>, digits: Int, radix: Int) -> UInt32? {
    guard rest.count >= digits else { return nil }
    let text = String(decoding: rest.prefix(digits), as: UTF8.self)
    rest = rest.dropFirst(digits)
    return text.first == "+" ? nil : UInt32(text, radix: radix)
}

private func utf8(_ number: UInt32) -> [UInt8]? {
    UnicodeScalar(number).map { Array(String(Character($0)).utf8) }
}
