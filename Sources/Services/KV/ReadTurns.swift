import HTTP
import Net
import Store

/// A read that is done in portions.
protocol ReadTask: AnyObject {
    /// The same number for all calls of a connection.
    var connection: UInt64 { get }
    /// Who is charged for its turns.
    var account: ClientAccount? { get }
    /// Does one portion, and adds its units (`ReadWork`) to `work`. Returns false when it has ended, or waits
    /// for its client; it then asks for turns again by itself.
    func advance(_ work: inout Int) -> Bool
    /// Ends the call because the member stops.
    func end(_ status: GRPCStatus)
}

/// Shares the time of an event loop between long reads. Connections take turns, and so do the reads of one
/// connection, so a client does not get more by asking for more at once.
final class ReadTurns {
    /// The units that the turns of one pass may begin with: a few milliseconds at most.
    static let passWork = 4 * ReadWork.portion

    /// Makes the event loop run another pass.
    var wake: () -> Void = {}
    var clock: () -> MonotonicTime = { .now() }
    /// All units so far.
    private(set) var totalWork = 0
    private var tasks: [UInt64: Line<any ReadTask>] = [:]
    /// The keys of `tasks`.
    private var connections = Line<UInt64>()

    var isEmpty: Bool { connections.isEmpty }

    /// Gives turns to a task that has none so far.
    func add(_ task: any ReadTask) {
        if isEmpty { wake() }
        let connection = task.connection
        if tasks[connection] == nil { connections.append(connection) }
        tasks[connection, default: Line()].append(task)
    }

    /// Gives the turns of one pass.
    func run() {
        let end = totalWork + Self.passWork
        while totalWork < end, let connection = connections.popFirst() {
            var work = 0
            while work < ReadWork.portion, let task = tasks[connection]?.popFirst() {
                var hasMore: Bool
                repeat {
                    work += 1
                    hasMore = task.advance(&work)
                } while hasMore && work < ReadWork.portion
                task.account?.charge(until: clock())
                if hasMore { tasks[connection]?.append(task) }
            }
            totalWork += work
            if tasks[connection]?.isEmpty == false {
                connections.append(connection)
            } else {
                tasks[connection] = nil
            }
        }
    }

    func endAll(_ status: GRPCStatus) {
        for var line in Array(tasks.values) {
            while let task = line.popFirst() { task.end(status) }
        }
    }
}

/// First in, first out.
private struct Line<Element> {
    /// In reverse order.
    private var front: [Element] = []
    private var back: [Element] = []

    var isEmpty: Bool { front.isEmpty && back.isEmpty }

    mutating func append(_ element: Element) { back.append(element) }

    mutating func popFirst() -> Element? {
        if front.isEmpty {
            swap(&front, &back)
            front.reverse()
        }
        return front.popLast()
    }
}
