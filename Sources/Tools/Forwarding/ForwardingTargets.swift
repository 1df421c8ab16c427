import Net

/// The members of a cluster in the order of their turns. The next connection goes to the next member with the
/// lowest priority value that accepted its last connection.
struct ForwardingTargets {
    struct Target: Equatable {
        let host: String
        let port: UInt16
        var priority: UInt16 = 0
        /// Set after a failed connection.
        fileprivate(set) var restsUntil: MonotonicTime?
    }

    private var targets: [Target]
    private var next = 0

    init(_ targets: [Target]) { self.targets = targets }

    /// The order in which the members are tried for one client. Members that have failed lately come last,
    /// because they may be back.
    mutating func order(at now: MonotonicTime) -> [Target] {
        if targets.isEmpty { return [] }
        next = (next + 1) % targets.count
        let turned = targets[next...] + targets[..<next]
        let awake = turned.filter { $0.restsUntil.map { $0 <= now } ?? true }
        let resting = turned.filter { $0.restsUntil.map { $0 > now } ?? false }
        let priorities = Set(awake.map(\.priority)).sorted()
        return priorities.flatMap { priority in awake.filter { $0.priority == priority } } + resting
    }

    /// Whether a member other than `target` has not failed lately.
    func hasAlternative(to target: Target, at now: MonotonicTime) -> Bool {
        targets.contains { ($0.host, $0.port) != (target.host, target.port) && ($0.restsUntil ?? now) <= now }
    }

    /// Records the result of a connection: the end of the pause after a failure, or nil after a success.
    mutating func dialled(_ target: Target, restsUntil rest: MonotonicTime?) {
        for place in targets.indices
        where targets[place].host == target.host && targets[place].port == target.port {
            targets[place].restsUntil = rest
        }
    }
}
