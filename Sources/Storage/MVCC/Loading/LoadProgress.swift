import Synchronization

/// Counts the steps of loading a database: each record is read once, and added to the index once.
package final class LoadProgress: Sendable {
    /// Called now and then by any of the threads, with the number of steps done and of all steps.
    package typealias Report = @Sendable (_ done: Int, _ all: Int) -> Void

    private let all: Int
    private let done = Atomic(0)
    private let report: Report

    init(records: Int, _ report: @escaping Report) {
        all = 2 * records
        self.report = report
    }

    func add(_ records: Int) {
        report(done.wrappingAdd(records, ordering: .relaxed).newValue, all)
    }
}
