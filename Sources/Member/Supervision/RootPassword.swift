import EtcdAPI
import Services
import Store
import SwiftProtobuf
import Wire

/// The requests by which a member turns authentication on before it serves (--root-password-file).
///
/// All members of a new cluster make them at the same time. They carry no user, so those that are applied
/// after authentication is on are refused, and change no password.
package struct RootPassword: Sendable {
    private let password: [UInt8]
    /// In base64, as requests carry it.
    private let hash: String
    private var next = InternalRaftRequest.Kind.authUserAdd

    private static let root = "root"

    /// Nil unless `text` is a valid password.
    package init?(_ text: String, cost: Int) {
        password = Array(text.utf8)
        guard !text.isEmpty, !text.unicodeScalars.contains("\u{fffd}"),
            case .hashed(let bytes) = SlowWork.hash(password: password, cost: cost).perform()
        else { return nil }
        hash = String(decoding: bytes.base64, as: UTF8.self)
    }

    func request(beside peers: Compatibility) -> (kind: InternalRaftRequest.Kind, bytes: [UInt8]) {
        let fields = (Self.root, String(decoding: peers.logged(password: password), as: UTF8.self), hash)
        let bytes: [UInt8] =
            switch next {
            case .authUserAdd:
                AuthUserAddRequest.with { ($0.name, $0.password, $0.hashedPassword) = fields }.encoded
            case .authUserChangePassword:
                AuthUserChangePasswordRequest.with { ($0.name, $0.password, $0.hashedPassword) = fields }
                    .encoded
            case .authUserGrantRole:
                AuthUserGrantRoleRequest.with { ($0.user, $0.role) = (Self.root, Self.root) }.encoded
            default: []
            }
        return (next, bytes)
    }

    /// Has to be called when the last request has ended.
    mutating func finished(succeeded: Bool) {
        next =
            switch (next, succeeded) {
            case (.authUserAdd, false): .authUserChangePassword
            case (.authUserAdd, true), (.authUserChangePassword, true): .authUserGrantRole
            case (.authUserGrantRole, true): .authEnable
            default: .authUserAdd
            }
    }
}
