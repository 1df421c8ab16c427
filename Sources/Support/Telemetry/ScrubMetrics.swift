/// The reading of all stored files for damage. Label: `database`, `snapshots` or `log`.
package struct ScrubMetrics: Sendable {
    package let completed: Labelled<Gauge>
    package let damages: Labelled<Counter>
    package let readBytes: Counter

    init(_ r: MetricsRegistry) {
        completed = r.gauges(
            "etcd_disk_scrub_last_completed_timestamp_seconds",
            "When the scrubber was last through these files.",
            "files")
        damages = r.counters("etcd_disk_scrub_damages_total", "Damage that the scrubber found.", "files")
        readBytes = r.counter("etcd_disk_scrub_read_bytes_total", "Bytes of records that the scrubber read.")
    }
}
