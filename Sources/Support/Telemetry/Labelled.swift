import Invariants
import Synchronization

/// One metric for each combination of label values. Getting one takes a lock, so callers should keep it.
package final class Labelled<Metric: AnyObject & Sendable>: Sendable {
    /// A metric with its labels as the text format shows them: `code="OK",type="unary"`.
    struct Child: Sendable {
        let labels: String
        let metric: Metric
        /// The values in the order of the sorted names; children are shown in this order.
        fileprivate let order: [String]
    }

    private struct Table {
        var byValues: [[String]: Child] = [:]
        /// The children in their order, computed when the metrics are read. Nil after a child was added.
        var sorted: [Child]?
    }

    package let names: [String]
    /// The places of the names in alphabetical order.
    private let places: [Int]
    private let make: @Sendable () -> Metric
    private let table = Mutex(Table())

    init(_ names: [String], _ make: @escaping @Sendable () -> Metric) {
        invariant(!names.isEmpty, "A family of metrics with labels was made without a label.")
        self.names = names
        self.make = make
        places = names.indices.sorted { names[$0] < names[$1] }
    }

    /// The metric with these label values. It is created with the value 0 by the first call.
    package func with(_ values: String...) -> Metric {
        invariant(
            values.count == names.count,
            "\(values.count) values were given for the \(names.count) labels of a metric.")
        return table.withLock { table in
            if let found = table.byValues[values] { return found.metric }
            let labels = places.map { names[$0] + "=\"" + MetricsText.escaped(values[$0]) + "\"" }
            let child = Child(
                labels: labels.joined(separator: ","), metric: make(), order: places.map { values[$0] })
            table.byValues[values] = child
            table.sorted = nil
            return child.metric
        }
    }

    /// Removes all combinations. This is for a label that contains a current version.
    package func removeAll() { table.withLock { $0 = Table() } }

    /// Removes the combinations in which a label has this value.
    func remove(value: String) {
        table.withLock { $0 = Table(byValues: $0.byValues.filter { !$0.key.contains(value) }) }
    }

    /// In the order in which they are shown.
    var all: [Child] {
        table.withLock { table in
            if let sorted = table.sorted { return sorted }
            let sorted = table.byValues.values.sorted { $0.order.lexicographicallyPrecedes($1.order) }
            table.sorted = sorted
            return sorted
        }
    }
}
