import Wire

/// The status codes of gRPC, by their numbers on the wire.
package enum GRPCCode: UInt8, Sendable, Hashable, CaseIterable {
    case ok = 0
    case cancelled = 1
    case unknown = 2
    case invalidArgument = 3
    case deadlineExceeded = 4
    case notFound = 5
    case alreadyExists = 6
    case permissionDenied = 7
    case resourceExhausted = 8
    case failedPrecondition = 9
    case aborted = 10
    case outOfRange = 11
    case unimplemented = 12
    case `internal` = 13
    case unavailable = 14
    case dataLoss = 15
    case unauthenticated = 16

    // Every call compares codes several times. The operators of the standard library are generic, and other
    // modules call them through the witness table.
    package static func == (left: GRPCCode, right: GRPCCode) -> Bool { left.rawValue == right.rawValue }
    package static func != (left: GRPCCode, right: GRPCCode) -> Bool { left.rawValue != right.rawValue }
}

/// How a call ended: `grpc-status` and `grpc-message`.
package struct GRPCStatus: Error, Sendable, Hashable {
    package var code: GRPCCode
    package var message: String

    package init(_ code: GRPCCode, _ message: String = "") {
        self.code = code
        self.message = message
    }

    package static let ok = GRPCStatus(.ok)

    /// What a client reads when its grpc-timeout has passed.
    package static let deadlineExceeded = GRPCStatus(.deadlineExceeded, "context deadline exceeded")
    /// The time is over, and a write may still take effect.
    package static let requestTimedOut = GRPCStatus(.unavailable, "etcdserver: request timed out")

    /// Whether etcd's Go client repeats a call after this status, even a write, while its own deadline has
    /// not passed. It takes the status for the end of one attempt (client/v3/retry_interceptor.go).
    package var invitesRepetition: Bool { code == .deadlineExceeded || code == .cancelled }

    /// The message as a header value: bytes outside 0x20...0x7e, and `%`, as `%XX` (gRPC over HTTP/2,
    /// "Status-Message").
    var encodedMessage: [UInt8] {
        let utf8 = Array(message.utf8)
        if utf8.allSatisfy(Self.isPlain) { return utf8 }
        var encoded: [UInt8] = []
        for byte in utf8 {
            if Self.isPlain(byte) {
                encoded.append(byte)
            } else {
                encoded += "%\(hexByte(byte).uppercased())".utf8
            }
        }
        return encoded
    }

    /// The text of a `grpc-message` value; what is no escape stays as it is.
    static func decoded(_ value: [UInt8]) -> String {
        var plain: [UInt8] = []
        var index = 0
        while index < value.count {
            if value[index] == 0x25, index + 2 < value.count, let high = hexDigit(value[index + 1]),
                let low = hexDigit(value[index + 2])
            {
                plain.append(high << 4 | low)
                index += 3
            } else {
                plain.append(value[index])
                index += 1
            }
        }
        return String(decoding: plain, as: UTF8.self)
    }

    private static func isPlain(_ byte: UInt8) -> Bool { byte >= 0x20 && byte <= 0x7e && byte != 0x25 }
}

extension GRPCStatus {
    /// Ends a Watch stream whose client has cancelled all watchers and will send no more. etcd leaves such a
    /// stream open. OK would not do, because jetcd would call `onCompleted` of its listener a second time;
    /// it ignores the errors of a watcher that it has closed.
    package static let watchCanceled = GRPCStatus(.cancelled, "etcdserver: watch canceled")
    /// Ends a watch without a user when authentication is enabled. With this code Go's client logs in, and
    /// resumes it.
    package static let needsLogin = GRPCStatus(.unavailable, "etcdserver: user name is empty")
}
