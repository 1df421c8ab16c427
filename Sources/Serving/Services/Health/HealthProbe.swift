import HTTP
import MVCC
import Replication
import Store

/// Reads for the health pages. They read at most one key.
package struct HealthProbe {
    /// Unlike in etcd, a read does not wait for the WAL. So a disk that hangs is reported by itself.
    package static let hangingWAL = "the disk of the WAL hangs"

    let requests: EngineRequests
    let reader: KeyspaceReader

    /// Reads from the data of this member. Returns the text of an error, or nil. It is an error if another
    /// event loop hangs, because that loop's clients cannot read. A record that is not in memory is left
    /// on the disk.
    package func readSerializable() -> String? {
        if let loop = requests.context.engine.status.health.hungLoop { return "event loop \(loop) hangs" }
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

    /// The same after a read round, once the WAL has caught up. `completion` is called once.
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

        func readable() {
            probe.requests.awaitWAL { [self] in
                completion($0 ? probe.readSerializable() : HealthProbe.hangingWAL)
            }
        }
        func failed(_ status: GRPCStatus) { completion(status.message) }
        func replied(_ outcome: Outcome) { fatalError("a probe proposes nothing") }
    }
}
