import Logging
import Net
import Recovery

/// Repeats a step of a first start that has failed while a name was unknown. The name of a new pod or machine
/// appears some seconds after its programs have started.
struct NameWait {
    /// Both as in etcd pkg/netutil and its callers.
    static let usualPatience: Duration = .seconds(30)
    private static let pause: Duration = .seconds(1)

    let resolve: (String) -> [String]
    let logger: Logger
    var patience = usualPatience

    /// `step` must look names up by the function that it is given.
    func attempt<Value>(_ step: ((String) -> [String]) throws(BootError) -> Value) throws(BootError) -> Value
    {
        let deadline = MonotonicTime.now() + patience
        while true {
            var known: [String: [String]] = [:]
            do throws(BootError) {
                return try step { host in
                    let addresses = known[host] ?? resolve(host)
                    known[host] = addresses
                    return addresses
                }
            } catch {
                let unknown = known.filter(\.value.isEmpty).keys.sorted()
                if unknown.isEmpty || MonotonicTime.now() >= deadline { throw error }
                logger.warning(
                    "failed to resolve URL Host",
                    metadata: ["host": "\(unknown.joined(separator: ","))", "retry-interval": "1s"])
                Thread.pause(for: Self.pause)
            }
        }
    }
}
