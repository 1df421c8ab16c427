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

extension CallerRow {
    /// `user "alice" with certificate "web" at 10.0.0.7:41234`, or the parts of that which are known.
    package var text: String {
        let names = [("user", user), ("certificate", certificate)].filter { !$1.isEmpty }
            .map { "\($0) \(goQuoted($1))" }.joined(separator: " with ")
        return (names.isEmpty ? "" : names + " at ") + remote.oneLine
    }
}

extension ConnectionRow {
    /// A certificate that ends sooner than this is named. Many are renewed only some days before.
    private static let daysLeftMin: Int64 = 7

    /// Why its client could not connect again, or soon cannot.
    package var trouble: String? {
        let left = expiry - Int64(ContinuousClock.wallSeconds)
        if !refusal.isEmpty {
            return
                "could not connect again: its certificate of \(goQuoted(issuer)) is refused now "
                + "(\(refusal.oneLine))"
        }
        if expiry != 0, left <= 0 { return "could not connect again: its certificate has expired" }
        if expiry != 0, left < Self.daysLeftMin * 86400 {
            let time =
                left < 2 * 86400
                ? counted(Int(left + 3599) / 3600, "hour") : counted(Int(left / 86400), "day")
            return "has a certificate that expires in \(time)"
        }
        if formerAuthority.isEmpty { return nil }
        return
            "has connected under the member's former authority \(goQuoted(formerAuthority)), and can connect "
            + "again only if it trusts the new one"
    }
}

/// The nearest whole number, or 0 if there is none.
package func whole(_ value: Double) -> Int64 { Int64(exactly: value.rounded()) ?? 0 }

/// `1 member`, `3 members`.
package func counted(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }
