/// A mailbox (RFC 2821 section 4.1.2) without its quotes and escapes, and with its domain in lower case.
struct EmailAddress: Equatable {
    private(set) var local: [UInt8] = []
    let domain: [UInt8]

    /// Nil if the text is not a mailbox.
    init?(_ text: [UInt8]) {
        let isQuoted = text.first == UInt8(ascii: "\"")
        var rest = text.dropFirst(isQuoted ? 1 : 0)
        while var byte = rest.popFirst(), !byte.isAmong(isQuoted ? "\"" : "@") {
            if byte.isAmong("\\") {
                byte = rest.popFirst() ?? 0
            } else if !isQuoted, !byte.isLetterOrDigit, !byte.isAmong("!#$%&'*+-/=?^_`{|}~.") {
                return nil
            }
            guard byte.isVisible || byte.isAmong(" ") else { return nil }
            local.append(byte)
        }
        let isComplete =
            isQuoted ? rest.popFirst() == UInt8(ascii: "@") : !local.labels.contains(where: \.isEmpty)
        guard isComplete, !rest.isEmpty, rest.isDomain else { return nil }
        domain = rest.lowercased
    }
}
