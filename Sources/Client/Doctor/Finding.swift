import Wire

/// One thing that is wrong, or will be, and what to do next.
struct Finding: Sendable {
    enum Severity: String, Sendable {
        /// It is wrong now.
        case problem
        /// It will be, or makes the next failure worse.
        case warning
        /// The checklist for production asks for it.
        case missing
    }

    let severity: Severity
    /// The member that it is about; nil: the cluster.
    let member: String?
    let text: String
    /// The next command to type, and behind `#` where.
    let next: String

    static func problem(_ member: String?, _ text: String, next: String) -> Finding {
        Finding(severity: .problem, member: member, text: text.oneLine, next: next.oneLine)
    }

    static func missing(_ text: String, next: String) -> Finding {
        Finding(severity: .missing, member: nil, text: text.oneLine, next: next.oneLine)
    }

    static func warning(_ member: String?, _ text: String, next: String) -> Finding {
        Finding(severity: .warning, member: member, text: text.oneLine, next: next.oneLine)
    }
}
