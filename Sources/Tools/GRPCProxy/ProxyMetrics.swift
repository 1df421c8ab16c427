import EtcdAPI
import EtcdClient
import HTTP
import Telemetry

/// What the proxy counts, for `/proxy/metrics`: etcd's names.
final class ProxyMetrics {
    private let registry = MetricsRegistry()
    let cacheHits: Gauge
    let cacheMisses: Gauge
    let cacheKeys: Gauge
    /// Watchers beyond the first of each watch.
    let sharedWatchers: Gauge
    /// Answers that a watcher got without the cluster's having sent one more.
    let sharedEvents: Counter
    private let methods: [GRPCMethodMetrics]
    /// By method, then by status code, 0 to 16.
    private var endings: [[UInt64]]

    init() {
        let prefix = "etcd_grpc_proxy_"
        cacheHits = registry.gauge(prefix + "cache_hits_total", "Total number of cache hits")
        cacheMisses = registry.gauge(prefix + "cache_misses_total", "Total number of cache misses")
        cacheKeys = registry.gauge(prefix + "cache_keys_total", "Total number of keys/ranges cached")
        sharedWatchers = registry.gauge(
            prefix + "watchers_coalescing_total", "Total number of current watchers coalescing")
        sharedEvents = registry.counter(
            prefix + "events_coalescing_total", "Total number of events coalescing")
        let calls = Method.allCases.map {
            GRPCMethod(service: $0.service.rawValue, name: $0.name, type: $0.kind.label)
        }
        methods = GRPCMetrics(registry, methods: calls, extensive: false).methods
        endings = Array(repeating: Array(repeating: 0, count: 17), count: Method.allCases.count)
        ProcessMetrics.register(in: registry)
    }

    func began(_ method: Method) { methods[method.rawValue].started.add() }
    func received(_ method: Method) { methods[method.rawValue].messagesReceived.add() }
    func sent(_ method: Method) { methods[method.rawValue].messagesSent.add() }
    func ended(_ method: Method, _ code: GRPCCode) { endings[method.rawValue][Int(code.rawValue)] += 1 }

    /// The page.
    func text() -> String {
        for (counted, codes) in zip(methods, endings) { counted.raise(handledByCode: codes) }
        return registry.text()
    }
}
