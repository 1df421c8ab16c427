import Wire

/// The number of a lease, written in hexadecimal digits as etcd's tools have it.
public struct LeaseID: RawRepresentable, Hashable, Sendable, CustomStringConvertible {
    public let rawValue: Int64

    public init(rawValue: Int64) { self.rawValue = rawValue }

    public var description: String { hexText(rawValue, width: 16) }
}
