import Logging
import Wire

/// One line in zap's shape, ended by a line feed.
///
///     {"level":"info","ts":"2026-11-22T09:05:54.312Z","caller":"Server/Boot.swift:7","msg":"…","k":1}
///     2026-11-22T09:05:54.312Z<TAB>info<TAB>Server/Boot.swift:7<TAB>…<TAB>{"k": 1}
///
/// Fields follow in the order of their names, since swift-log keeps none; numbers and booleans given
/// as `.stringConvertible` stay such, durations are Go's text, everything else is a string.
package enum LogFormat: String, Sendable {
    case json, console

    func line(_ event: LogLine) -> String {
        var json = JSONWriter(.terminal)
        json.bytes.reserveCapacity(256)
        let fields = event.fields.sorted { $0.key < $1.key }
        switch self {
        case .json:
            json.object { json in
                json.text("level", LogLevel.word(event.level))
                json.text("ts", event.time.text)
                json.text("caller", event.caller)
                json.text("msg", event.message)
                for (name, value) in fields { json.metadata(name, value) }
            }
        case .console:
            json.layout("\(event.time.text)\t\(LogLevel.word(event.level))\t\(event.caller)\t")
            json.layout(event.message.withoutControls)
            for (index, (name, value)) in fields.enumerated() {
                json.layout(index == 0 ? "\t{" : ", ")
                json.key(name)
                json.layout(" ")
                json.metadata(nil, value)
            }
            if !fields.isEmpty { json.endObject() }
        }
        json.layout("\n")
        return json.string
    }
}

extension JSONWriter {
    fileprivate mutating func metadata(_ name: String?, _ value: Logger.MetadataValue) {
        switch value {
        case .string(let value): text(name, value)
        case .array(let values): array(name, values) { $0.metadata(nil, $1) }
        case .dictionary(let table):
            object(name) {
                for (key, value) in table.sorted(by: { $0.key < $1.key }) { $0.metadata(key, value) }
            }
        case .stringConvertible(let value):
            switch value {
            case let number as any FixedWidthInteger: raw(name, String(number))
            case let value as Bool: flag(name, value)
            case let number as Double where number.isFinite: raw(name, goNumber(number))
            case let duration as Duration: text(name, duration.goText)
            default: text(name, value.description)
            }
        }
    }
}

/// The content of a log line, before it is formatted.
struct LogLine: Sendable {
    var level: Logger.Level
    var time: LogTime
    /// `Module/File.swift:line`.
    var caller: String
    var message: String
    var fields: Logger.Metadata
}
