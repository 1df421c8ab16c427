/// What can be given as a key or a value: `String`, `Substring`, `Bytes`, or a type of your own.
///
/// Each call that takes `Bytes` has a twin for these. The twins are disfavoured, so that literals, `.init(…)`
/// and references to a method still mean the call with `Bytes`.
public protocol BytesConvertible: Sendable {
    var etcdBytes: Bytes { get }
}

extension Bytes: BytesConvertible {
    public var etcdBytes: Bytes { self }
}

extension String: BytesConvertible {
    public var etcdBytes: Bytes { Bytes(self) }
}

extension Substring: BytesConvertible {
    public var etcdBytes: Bytes { Bytes(self) }
}
