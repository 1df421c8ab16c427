import Terminal
import Wire

/// An answer whose simple format is a line for each row of its table.
protocol Tabular: Answer {
    var columns: [String] { get }
    var rows: [[String]] { get }
}

extension Tabular {
    func writeSimple(_ printer: Printer) throws {
        for row in rows { printer.line(row.joined(separator: ", ").oneLine) }
    }

    func writeTable(_ printer: Printer) { printer.line(Table(columns, rows).text) }
}
