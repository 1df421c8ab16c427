/// When a log file is renamed and a new one begun, as set by `--log-rotation-config-json`.
package struct LogRotation: Sendable, Equatable {
    /// The largest size of a file in bytes. A line that would exceed it begins a new file.
    package var bytesMax = 100 << 20
    /// Renamed files are deleted after this number of days; 0 keeps them.
    package var daysMax = 0
    /// The number of renamed files that are kept. The oldest are deleted first; 0 keeps all.
    package var filesMax = 0
    /// Whether the names of the files contain the local time instead of UTC.
    package var usesLocalTime = false
    /// Whether renamed files are compressed (gzip).
    package var compresses = false
    /// The permissions of the files.
    package var mode: UInt32 = 0o644

    package init() {}
}
