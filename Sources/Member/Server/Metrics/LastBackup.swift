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
            do { try disk.replace(path, by: Array("\(now)\n".utf8)) } catch {
                logger.warning("the time of the backup is not kept", metadata: ["error": "\(error)"])
            }
        }
    }
}
