import EtcdAPI
import HTTP
import Logging
import Telemetry
import Wire

/// Who changed what: a JSON line for every change that a client asked for, with its result (--audit-log).
///
///     {"time":"2026-11-22T09:05:54.312Z","user":"root","address":"10.0.0.7:40312",
///      "method":"/etcdserverpb.KV/Put","key":"config/a","revision":17,"result":"OK"}
///
/// Lines wait in memory for the thread that writes them, up to a bound; what comes then is dropped and
/// counted, in the file, too. A request never waits. The file is set aside at 100 MiB, and ten such files are
/// kept.
package final class AuditTrail: Sendable {
    private static let filesMax = 10
    /// A longer key or name is cut, and a field `NAME_bytes` tells its whole size.
    private static let fieldBytesMax = 1024
    /// About what the arrays of one field take beside its bytes.
    private static let fieldOverhead = 128

    private let sink: LogSink

    /// Lines that were dropped.
    package var dropped: Counter { sink.dropped }

    package init(path: String, pendingBytesMax: Int) throws(LogOutputError) {
        var rotation = LogRotation()
        rotation.filesMax = Self.filesMax
        rotation.mode = 0o600
        sink = try LogSink([path], rotation: rotation, pendingBytesMax: pendingBytesMax) { count in
            JSONWriter.object { json in
                json.text("time", utcTimestamp())
                json.number("dropped", count)
            }.string + "\n"
        }
    }

    /// Waits until the lines so far are written, five seconds at most.
    package func flush() { sink.flush(timeoutMilliseconds: 5000) }

    /// One line for each change.
    func write(_ request: AuditedRequest, _ status: GRPCStatus, answer: [UInt8]) {
        let isDone = status.code == .ok
        let name = "\(status.code)"
        let result = isDone ? "OK" : name.prefix(1).uppercased() + name.dropFirst() + ": " + status.message
        let (time, user, certificate) = (utcTimestamp(), request.user, request.certificate)
        let (origin, method) = (
            request.address.map { ("address", $0) } ?? ("cause", "expired"), request.method.path
        )
        let revision = isDone ? AuditedRequest.revision(of: answer) : nil
        @Sendable func line(_ fields: [(String, [UInt8])]) -> String {
            JSONWriter.object { json in
                json.text("time", time)
                if let user { Self.write("user", user, &json) }
                if let certificate { Self.write("certificate", certificate, &json) }
                json.text(origin.0, origin.1)
                json.text("method", method)
                for (name, bytes) in fields { Self.write(name, bytes, &json) }
                if let revision { json.number("revision", revision) }
                json.text("result", result)
            }.string + "\n"
        }
        // A lease may take a million keys with it. Their lines are made where no request waits for that.
        let changes = request.changes(answer: isDone ? answer : nil)
        let size = changes.lazy.flatMap(\.fields).reduce(line([]).utf8.count) {
            $0 + $1.1.count + Self.fieldOverhead
        }
        sink.write(count: changes.count, size: size) { line(changes[$0].fields) }
    }

    /// A field of a line. One that is cut short is followed by its whole size.
    private static func write(_ name: String, _ bytes: [UInt8], _ json: inout JSONWriter) {
        json.text(name, text(Array(bytes.prefix(fieldBytesMax))))
        if bytes.count > fieldBytesMax { json.number("\(name)_bytes", bytes.count) }
    }

    /// Bytes as text: what is no printable UTF-8, and a backslash, as Go escapes it.
    static func text(_ bytes: [UInt8]) -> String { String(goQuoted(bytes).dropFirst().dropLast()) }
}
