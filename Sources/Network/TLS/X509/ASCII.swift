// Names in certificates are compared as bytes. Swift's strings would take the Kelvin sign for a K.

extension UInt8 {
    static let dot = UInt8(ascii: ".")

    var isDigit: Bool { (0x30...0x39).contains(self) }
    var isLetterOrDigit: Bool { isDigit || (0x61...0x7a).contains(self | 0x20) }
    /// Whether it is a character of ASCII other than a space or a control character.
    var isVisible: Bool { (33...126).contains(self) }

    func isAmong(_ characters: String) -> Bool { characters.utf8.contains(self) }
}

extension Collection<UInt8> {
    var text: String { String(decoding: self, as: UTF8.self) }
    var lowercased: [UInt8] { map { (0x41...0x5a).contains($0) ? $0 | 0x20 : $0 } }
    /// The parts between the dots, including empty ones.
    var labels: [SubSequence] { split(separator: .dot, omittingEmptySubsequences: false) }

    /// Whether it is empty or consists of visible labels. This is all that Go demands of a domain name.
    var isDomain: Bool { isEmpty || allSatisfy(\.isVisible) && !labels.contains(where: \.isEmpty) }
}
