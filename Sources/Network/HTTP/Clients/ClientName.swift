import Invariants

/// Who a client is: its user, else the common name of its certificate, else its address without the port.
package struct ClientName: Hashable, Sendable {
    package enum Kind: String, Sendable {
        case user, certificate, address
    }

    /// Longer names are cut, so that the tables of clients stay small.
    static let bytesMax = 256

    package let kind: Kind
    package let bytes: [UInt8]

    package init(_ kind: Kind, _ bytes: some Sequence<UInt8>) {
        self.kind = kind
        self.bytes = Array(bytes.prefix(Self.bytesMax))
    }

    /// The name of a connection on which no user has called. `remote` is its address with the port.
    init(remote: String, commonName: [UInt8]?) {
        if let commonName, !commonName.isEmpty {
            self.init(.certificate, commonName)
        } else {
            self.init(.address, remote[..<(remote.lastIndex(of: ":") ?? remote.endIndex)].utf8)
        }
    }
}

extension ClientName: CustomStringConvertible {
    /// As the log names it: `user alice`, `address 10.0.0.7`.
    package var description: String { "\(kind.rawValue) \(String(decoding: bytes, as: UTF8.self))" }
}

/// What a client has cost.
package struct ClientUsage: Equatable, Sendable {
    /// The nanoseconds for which threads have worked for it.
    package var time = LifetimeSum()
    package var calls = 0
    package var receivedBytes = 0
    package var sentBytes = 0
    /// Calls that were refused because the member was overloaded.
    package var refusals = 0

    package static func += (sum: inout ClientUsage, more: ClientUsage) {
        sum.time += more.time
        sum.calls += more.calls
        sum.receivedBytes += more.receivedBytes
        sum.sentBytes += more.sentBytes
        sum.refusals += more.refusals
    }
}
