import Glibc
import Journal
import Logging
import Recovery
import Telemetry

/// Tells when this member has last sent a whole backup. The file `member/backed-up` keeps that time, or the
/// alert for backups that have stopped would end with the next restart. Nothing else depends on the file.
struct LastBackup: Sendable {
    private let path: String
    private let disk: any Disk
    private let gauge: Gauge
    private let logger: Logger

    init(_ volume: Volume, _ gauge: Gauge) {
        (path, disk, logger) = (volume.directory.member + "/backed-up", volume.disk, volume.logger)
        self.gauge = gauge
        let text = String(decoding: (try? disk.beginning(of: path, size: 20)) ?? [], as: UTF8.self)
        gauge.set(Int(text.prefix(while: \.isNumber)) ?? 0)
    }

    /// An event loop calls it, and must not wait for the disk.
    func note() {
        let now = time(nil)
        gauge.set(now)
        _ = DetachedThread.run(named: "backed-up") {
            do { try write(Array("\(now)\n".utf8)) } catch {
                logger.warning("the time of the backup is not kept", metadata: ["error": "\(error)"])
            }
        }
    }

    /// It writes in place, because a temporary file that vanishes would fail a copy of the directory.
    private func write(_ line: [UInt8]) throws {
        let file = try (try? disk.open(path, .readWrite)) ?? disk.open(path, .create(permissions: 0o600))
        defer { disk.close(file) }
        // The span does not outlive the line.
        try unsafe disk.write(file, at: 0, line.span.bytes)
    }
}
