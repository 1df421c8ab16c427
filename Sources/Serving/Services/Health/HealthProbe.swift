import HTTP
import MVCC
import Store

/// Reads for the health pages. They read at most one key.
package struct HealthProbe {
    let requests: EngineRequests
    let reader: KeyspaceReader
    let loops: LoopWatchdog

    /// Reads from the data of this member. Returns the text of an error, or nil. It is an error if another
    /// event loop hangs, because that loop's clients cannot read. A record that is not in memory is left
    /// on the disk.
    package func readSerializable() -> String? {
        if let loop = loops.hanging { return "event loop \(loop) hangs" }
        do throws(MVCCError) {
            var options = SelectionOptions()
            options.limit = 1
            options.wantsTotal = false
            options.use = .all
            let selection = try reader.select(.all, options: options)
            defer { selection.release() }
            if !selection.matches.isEmpty { _ = try selection.record(0) }
            return nil
        } catch .notInMemory {
            return nil
        } catch {
            return "\(error)"
        }
    }

    /// The same after a read round. `completion` is called once, at the latest after the request timeout.
    package func readLinearizable(_ completion: @escaping (String?) -> Void) {
        requests.reads.gather(.step(Step(self, completion)))
    }

    private final class Step: QueueStep {
        private let probe: HealthProbe
        private let completion: (String?) -> Void

        init(_ probe: HealthProbe, _ completion: @escaping (String?) -> Void) {
            self.probe = probe
            self.completion = completion
        }

        var asker: GRPCCall? { nil }

        func readable() { completion(probe.readSerializable()) }
        func failed(_ status: GRPCStatus) { completion(status.message) }
        func replied(_ outcome: Outcome) { fatalError("a probe proposes nothing") }
    }
}
