import EtcdClient
import Glibc
import Synchronization
import Terminal

/// Many writes at a steady rate, or as fast as they are answered, and how long each took.
final class CheckRun: Sendable {
    struct Report {
        /// Writes that succeeded, a second.
        var rate = 0
        /// Seconds.
        var slowest = 0.0
        var deviation = 0.0
        /// How often each error came.
        var errors: [String: Int] = [:]
    }

    private struct State {
        var begun = 0
        var seconds: [Double] = []
        var errors: [String: Int] = [:]
        var random = SystemRandomNumberGenerator()
    }

    private let client: Client
    private let prefix: [UInt8]
    private let keyBytes: Int
    private let value: Bytes
    private let count: Int
    private let rate: Int?
    private let clients: Int
    private let state = Mutex(State())
    private let start = ContinuousClock.now

    /// `rate`: writes a second; nil: no limit.
    init(
        _ client: Client, prefix: [UInt8], keyBytes: Int, valueBytes: Int, count: Int, rate: Int?,
        clients: Int
    ) {
        self.client = client
        self.prefix = prefix
        self.keyBytes = keyBytes
        value = Bytes([UInt8](repeating: 0, count: valueBytes))
        self.count = count
        self.rate = rate
        self.clients = clients
    }

    func finish(_ title: String) async -> Report {
        let bar = ProgressBar(title, total: UInt64(count), unit: .things, isQuiet: false)
        let showing = Task { [self] in
            await withTaskGroup(of: Void.self) { group in
                for _ in 0..<clients { group.addTask { [self] in await write() } }
            }
        }
        while !isOver {
            await client.rest(.milliseconds(100))
            bar.update(UInt64(state.withLock { $0.seconds.count }))
        }
        await showing.value
        bar.finish()
        return report()
    }

    private var isOver: Bool {
        state.withLock { $0.seconds.count + $0.errors.values.reduce(0, +) } >= count
    }

    /// One client: the next write that is due, until there is none.
    private func write() async {
        while let (place, number) = next() {
            if let rate {
                let due = start + Duration.seconds(place) / rate
                let early = due - ContinuousClock.now
                if early > .zero { await client.rest(early) }
            }
            let digits = (0..<8).map { UInt8(truncatingIfNeeded: number >> ($0 * 8)) }
            let key = prefix + digits + [UInt8](repeating: 0, count: keyBytes - digits.count)
            let begin = ContinuousClock.now
            do throws(EtcdError) {
                try await client.put(Bytes(key), value)
                let took = (ContinuousClock.now - begin) / .seconds(1)
                state.withLock { $0.seconds.append(took) }
            } catch {
                state.withLock { $0.errors["\(error)", default: 0] += 1 }
            }
        }
    }

    /// The place of a write in the whole, and the number in its key.
    private func next() -> (place: Int, number: UInt64)? {
        state.withLock { state in
            guard state.begun < count else { return nil }
            state.begun += 1
            return (state.begun - 1, state.random.next())
        }
    }

    private func report() -> Report {
        let elapsed = max((ContinuousClock.now - start) / .seconds(1), 1e-9)
        let (seconds, errors) = state.withLock { ($0.seconds, $0.errors) }
        var report = Report(errors: errors)
        guard !seconds.isEmpty else { return report }
        let mean = seconds.reduce(0, +) / Double(seconds.count)
        let squares = seconds.reduce(0) { $0 + ($1 - mean) * ($1 - mean) }
        report.rate = Int(Double(seconds.count) / elapsed) + 1
        report.slowest = seconds.max() ?? 0
        report.deviation = (squares / Double(seconds.count)).squareRoot()
        return report
    }
}
