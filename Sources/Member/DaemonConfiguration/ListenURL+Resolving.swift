extension ListenURL {
    /// Whether both lead to the same socket: by their texts, or by an address that their hosts share.
    ///
    /// etcd compares only the first address of each name, which name servers choose by turns.
    package func isSame(as other: ListenURL, resolve: (String) -> [String]) -> Bool {
        if self == other { return true }
        guard scheme == other.scheme, port == other.port, !scheme.isSocketFile else { return false }
        return !Set([host] + resolve(systemHost)).isDisjoint(with: [other.host] + resolve(other.systemHost))
    }

    /// Whether the lists are of equal length, and each URL leads to the same socket as one of the other list.
    package static func areSame(_ some: [ListenURL], _ others: [ListenURL], resolve: (String) -> [String])
        -> Bool
    {
        func covers(_ all: [ListenURL], _ part: [ListenURL]) -> Bool {
            part.allSatisfy { url in
                all.contains(url) || all.contains { $0.isSame(as: url, resolve: resolve) }
            }
        }
        return some.count == others.count && covers(some, others) && covers(others, some)
    }
}
