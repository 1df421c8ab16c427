/// The shortest text that reads back as the same number, with an exponent from a million up and below
/// 0.0001, as Go's `strconv.FormatFloat(x, 'g', -1, 64)`: `0.001`, `2.147483648e+09`, `+Inf`.
package func goNumber(_ value: Double) -> String {
    if value.isNaN { return "NaN" }
    if value.isInfinite { return value < 0 ? "-Inf" : "+Inf" }
    if let whole = Int(exactly: value), whole.magnitude < 1_000_000 { return String(whole) }
    let (digits, point) = decimal(value.magnitude)
    let sign = value < 0 ? "-" : ""
    let exponent = point - 1
    if exponent < -4 || exponent >= 6 {
        return sign + scientific(digits, exponent)
    }
    if point <= 0 { return sign + "0." + String(repeating: "0", count: -point) + digits }
    if point >= digits.count {
        return sign + digits + String(repeating: "0", count: point - digits.count)
    }
    return sign + digits.prefix(point) + "." + digits.dropFirst(point)
}

private func scientific(_ digits: String, _ exponent: Int) -> String {
    let tail = digits.dropFirst()
    let size = exponent.magnitude < 10 ? "0\(exponent.magnitude)" : "\(exponent.magnitude)"
    return digits.prefix(1) + (tail.isEmpty ? "" : "." + tail) + "e" + (exponent < 0 ? "-" : "+") + size
}

/// The significant digits without zeroes at either end, and how many stand before the point.
private func decimal(_ value: Double) -> (digits: String, point: Int) {
    let text = value.description
    let parts = text.split(separator: "e")
    var point = parts.count > 1 ? Int(parts[1]) ?? 0 : 0
    let mantissa = parts[0].split(separator: ".", omittingEmptySubsequences: false)
    var digits = mantissa[0] + (mantissa.count > 1 ? mantissa[1] : "")
    point += mantissa[0].count
    while digits.last == "0" { digits.removeLast() }
    while digits.first == "0" {
        digits.removeFirst()
        point -= 1
    }
    return (String(digits), point)
}
