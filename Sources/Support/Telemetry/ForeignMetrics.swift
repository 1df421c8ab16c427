/// Metrics of etcd for parts that this server does not have. They are always 0, as in an etcd that does not
/// use the part, so that dashboards find them.
enum ForeignMetrics {
    static func register(in r: MetricsRegistry) {
        _ = r.counter("etcd_debugging_store_expires_total", "Keys of the v2 store that expired.")
        _ = r.counter("etcd_debugging_store_watch_requests_total", "Watches of the v2 store.")
        _ = r.gauge("etcd_debugging_store_watchers", "Watchers of the v2 store.")
        // Zabbix's template fails on a family without series. These are the actions of a new etcd.
        for (kind, actions) in [("reads", ["get", "getRecursive"]), ("writes", ["create", "set"])] {
            let help = "The v2 store's \(kind)."
            let succeeded = r.counters("etcd_debugging_store_\(kind)_total", help, "action")
            for action in actions { _ = succeeded.with(action) }
            _ = r.counters("etcd_debugging_store_\(kind)_failed_total", help, "action")
        }
        for kind in ["hits", "keys", "misses"] {
            _ = r.gauge("etcd_grpc_proxy_cache_\(kind)_total", "The gRPC proxy's cache: \(kind).")
        }
        _ = r.counter("etcd_grpc_proxy_events_coalescing_total", "Events the gRPC proxy coalesced.")
        _ = r.gauge("etcd_grpc_proxy_watchers_coalescing_total", "Watchers the gRPC proxy coalesced.")
    }
}
