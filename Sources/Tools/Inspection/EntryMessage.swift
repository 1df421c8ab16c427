import EtcdAPI
import Journal
import Notation
import Raft
import Terminal
import Wire

/// What an entry asks for, decoded for print.
package enum EntryMessage: Equatable, Sendable {
    /// A change of the configuration: method name, and the member in the one-step form.
    case configuration(ConfigurationEntry, Entry.Kind)
    case request(ProtoMessage)
    /// The v2 form that etcd up to 3.5 uses for member attributes and the cluster version.
    case v2(ProtoMessage)
    case undecodable

    package init(_ kind: Entry.Kind, decoding bytes: borrowing RawSpan) {
        guard kind == .normal else {
            do throws(MessageError) {
                self = .configuration(try ConfigurationEntry(decoding: bytes, kind: kind), kind)
            } catch {
                self = .undecodable
            }
            return
        }
        if let request = ProtoMessage(.internalRaftRequest, decoding: bytes) {
            self = .request(request)
        } else if let request = ProtoMessage(.v2Request, decoding: bytes), request["Method"] != nil {
            self = .v2(request)
        } else {
            self = .undecodable
        }
    }

    /// The name of the request in an InternalRaftRequest, as its field; nil for an empty entry.
    package var requestName: String? {
        guard case .request(let message) = self else { return nil }
        return message.fields.first { $0.name != "header" && $0.name != "ID" }?.name
    }

    /// For statistics: what kind of entry it is.
    package var kindName: String {
        switch self {
        case .configuration: "configuration"
        case .request: requestName ?? "empty"
        case .v2: "v2"
        case .undecodable: "undecodable"
        }
    }

    /// The columns type and data of a dump.
    package func columns(kind: Entry.Kind) -> String {
        var line: [UInt8] = []
        append(kind: kind, to: &line)
        return String(decoding: line, as: UTF8.self)
    }

    /// Appends those columns.
    func append(kind: Entry.Kind, to line: inout [UInt8]) {
        line += (kind == .normal ? "norm\t" : "conf\t").utf8
        switch self {
        case .configuration(let entry, let kind): line += Self.text(entry, kind).utf8
        case .request(let message): Self.masked(message).append(to: &line)
        case .v2(let message): line += Self.v2Text(message).utf8
        case .undecodable: line += "???".utf8
        }
    }

    /// Writes the request as a JSON object, or `null`.
    package func write(_ name: String? = nil, to json: inout JSONWriter) {
        switch self {
        case .configuration(let entry, let kind): json.object(name) { Self.writeFields(entry, kind, &$0) }
        case .request(let message): json.object(name, Self.masked(message).writeFields)
        case .v2(let message): json.object(name) { $0.object("v2", message.writeFields) }
        case .undecodable: json.raw(name, "null")
        }
    }

    private static func text(_ entry: ConfigurationEntry, _ kind: Entry.Kind) -> String {
        if kind == .configurationChange {
            let step = entry.change.steps[0]
            return "method=\(methodName(step.kind)) id=\(String(step.member.rawValue, radix: 16))"
        }
        let steps = entry.change.steps.map {
            "\(methodName($0.kind)) id=\(String($0.member.rawValue, radix: 16))"
        }
        return
            "method=ConfChangeV2 transition=\(entry.change.transition) "
            + "changes=[\(steps.joined(separator: ", "))]"
    }

    private static func writeFields(_ entry: ConfigurationEntry, _ kind: Entry.Kind, _ json: inout JSONWriter)
    {
        json.number("id", entry.id)
        json.array("changes", entry.change.steps) { json, step in
            json.object { json in
                json.text("method", methodName(step.kind))
                json.text("id", String(step.member.rawValue, radix: 16))
            }
        }
        if kind != .configurationChange { json.text("transition", "\(entry.change.transition)") }
        if !entry.context.isEmpty { json.text("context", utf8: entry.context) }
    }

    private static func methodName(_ kind: ConfigurationChange.Kind) -> String {
        switch kind.rawValue {
        case 0: "ConfChangeAddNode"
        case 1: "ConfChangeRemoveNode"
        case 2: "ConfChangeUpdateNode"
        default: "ConfChangeAddLearnerNode"
        }
    }

    /// Passwords of changes are not shown, as in etcd's tool; the others are those it shows.
    private static func masked(_ message: ProtoMessage) -> ProtoMessage {
        let name = "auth_user_change_password"
        guard case .message(var change)? = message[name] else { return message }
        change.replace("password", with: .text(Array("<value removed>".utf8)))
        var masked = message
        masked.replace(name, with: .message(change))
        return masked
    }

    private static func v2Text(_ message: ProtoMessage) -> String {
        func bytes(_ name: String) -> [UInt8] {
            if case .text(let bytes)? = message[name] { bytes } else { [] }
        }
        let method = String(decoding: bytes("Method"), as: UTF8.self)
        let path = excerpt(bytes("Path"), first: 64, last: 64)
        switch method {
        case "": return "noop"
        case "SYNC":
            guard case .scalar(let nanoseconds)? = message["Time"] else { return "method=SYNC" }
            return "method=SYNC time=\"\(timeText(Int64(nanoseconds) ?? 0))\""
        case "QGET", "DELETE": return "method=\(method) path=\(path)"
        default: return "method=\(method) path=\(path) val=\(excerpt(bytes("Val"), first: 128, last: 0))"
        }
    }

    private static func excerpt(_ bytes: [UInt8], first: Int, last: Int) -> String {
        if bytes.count <= first + last { return goQuoted(bytes) }
        return goQuoted(bytes.prefix(first)) + "..." + goQuoted(bytes.suffix(last))
    }
}

/// Nanoseconds since 1970 as Go prints a time in UTC: `1970-01-01 00:00:00.000000001 +0000 UTC`.
func timeText(_ nanoseconds: Int64) -> String {
    let rest = (nanoseconds % 1_000_000_000 + 1_000_000_000) % 1_000_000_000
    let seconds = nanoseconds / 1_000_000_000 - (nanoseconds < 0 && rest > 0 ? 1 : 0)
    var fraction = rest > 0 ? "." + zeroPadded(String(rest), to: 9) : ""
    while fraction.hasSuffix("0") { fraction.removeLast() }
    return Dates.text(seconds * 1_000_000, places: 0).dropLast().replacing("T", with: " ") + fraction
        + " +0000 UTC"
}
