import Wire

/// The parameters behind `?`, decoded as Go's `url.ParseQuery` does.
package struct WebQuery: Equatable {
    private var pairs: [(name: String, value: String)] = []

    package init(_ text: String) {
        for part in text.split(separator: "&") {
            // Go drops parts with a semicolon since 1.17.
            if part.contains(";") { continue }
            let sides = part.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard let name = WebQuery.decode(sides[0]) else { continue }
            guard let value = sides.count > 1 ? WebQuery.decode(sides[1]) : "" else { continue }
            pairs.append((name, value))
        }
    }

    /// All values of a name, in order.
    package func all(_ name: String) -> [String] { pairs.filter { $0.name == name }.map(\.value) }

    package func first(_ name: String) -> String? { pairs.first { $0.name == name }?.value }

    package func has(_ name: String) -> Bool { pairs.contains { $0.name == name } }

    /// `+` is a blank, `%41` a byte; nil where a percent sign lacks its two digits.
    private static func decode(_ text: Substring) -> String? {
        percentDecoded(text.utf8.map { $0 == UInt8(ascii: "+") ? 0x20 : $0 }).map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    package static func == (a: Self, b: Self) -> Bool { a.pairs.elementsEqual(b.pairs) { $0 == $1 } }
}
