import Wire

/// A table as etcd's tools draw it since 3.7: names centred, values to the right.
package struct Table {
    private let names: [String]
    private let rows: [[String]]
    /// Of each column, with a blank on both sides.
    private let widths: [Int]

    package init(_ names: [String], _ rows: [[String]]) {
        let rows = rows.map { $0.map(\.oneLine) }
        self.names = names
        self.rows = rows
        widths = names.indices.map { column in
            (rows.map { $0[column].count } + [names[column].count]).reduce(0, max) + 2
        }
    }

    /// Without a line feed at the end.
    package var text: String {
        let head = zip(names, widths).map(Self.centred).joined(separator: "│")
        let lines = rows.map { row in
            "│" + zip(row, widths).map { padded(to: $1, $0) }.joined(separator: "│") + "│"
        }
        return ([rule("┌", "┬", "┐"), "│\(head)│", rule("├", "┼", "┤")] + lines + [rule("└", "┴", "┘")])
            .joined(separator: "\n")
    }

    private func rule(_ left: String, _ between: String, _ right: String) -> String {
        left + widths.map { String(repeating: "─", count: $0) }.joined(separator: between) + right
    }

    private static func centred(_ text: String, _ width: Int) -> String {
        let left = (width - text.count) / 2
        return String(repeating: " ", count: left) + text
            + String(repeating: " ", count: width - text.count - left)
    }

    private func padded(to width: Int, _ text: String) -> String {
        String(repeating: " ", count: width - text.count - 1) + text + " "
    }
}
