/// The keys below a prefix that are none of a file's business, such as passwords.
///
/// A pattern is a key without the prefix, in which `*` stands for any bytes. One that ends with a slash names
/// all keys below it.
package struct IgnoredKeys {
    package private(set) var patterns: [[UInt8]] = []
    /// The texts between the stars of each pattern.
    private var parts: [[[UInt8]]] = []

    package init() {}

    mutating func add(_ pattern: [UInt8]) {
        patterns.append(pattern)
        let whole = pattern.last == UInt8(ascii: "/") ? pattern + [UInt8(ascii: "*")] : pattern
        parts.append(
            whole.split(separator: UInt8(ascii: "*"), omittingEmptySubsequences: false).map(Array.init))
    }

    package mutating func add(_ others: IgnoredKeys) {
        for pattern in others.patterns { add(pattern) }
    }

    func contains(_ key: some Collection<UInt8>) -> Bool {
        if parts.isEmpty { return false }
        let key = Array(key)
        return parts.contains { parts in
            guard parts.count > 1, key.starts(with: parts[0]) else { return parts == [key] }
            var rest = key.dropFirst(parts[0].count)
            for part in parts.dropFirst().dropLast() where !part.isEmpty {
                guard let found = rest.firstRange(of: part) else { return false }
                rest = rest[found.upperBound...]
            }
            return rest.reversed().starts(with: parts[parts.count - 1].reversed())
        }
    }
}
