import EtcdAPI
import FoundationEssentials
import Wire

extension AlarmType {
    /// As etcd names it.
    package var text: String {
        switch self {
        case .none: "NONE"
        case .nospace: "NOSPACE"
        case .corrupt: "CORRUPT"
        case .UNRECOGNIZED(let number): "\(number)"
        }
    }
}

extension ClientRow {
    /// `user "alice"`, `10.0.0.7`. Anybody may have chosen a name, so it is quoted.
    package var title: String {
        kind == "address"
            ? String(decoding: name, as: UTF8.self).oneLine : "\(kind.oneLine) \(goQuoted(name))"
    }

    /// `user "alice" at 10.0.0.7:41234`, `10.0.0.7:41234`.
    package var text: String { kind == "address" ? remote.oneLine : "\(title) at \(remote.oneLine)" }

    /// The part of one processor that works for it.
    package var load: String { "\(whole(perSecond.seconds * 100)) %" }
}

/// The nearest whole number, or 0 if there is none.
package func whole(_ value: Double) -> Int64 { Int64(exactly: value.rounded()) ?? 0 }

/// `1 member`, `3 members`.
package func counted(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }
