import EtcdAPI
import FoundationEssentials
import Store
import SwiftProtobuf
import Testing

@testable import Services

extension TestMember {
    /// Authentication on: root with password "secret", u with password "pw" and READWRITE on [a, c), READ
    /// on [c, d), and nopw without a password.
    static func withAuthentication(_ change: (inout ServicesLimits) -> Void = { _ in }) throws -> TestMember {
        let member = try TestMember(change)
        try member.put("z", "1")
        try member.addUser("root", "secret")
        try member.addUser("u", "pw")
        try member.addUser("nopw", nil)
        try member.addRole("r")
        for (type, key, end) in [(Permission.TypeEnum.readwrite, "a", "c"), (.read, "c", "d")] {
            try member.allow("r", type, key, end)
        }
        try member.grantRole("root", to: "root")
        try member.grantRole("r", to: "u")
        try member.call(.authEnable, AuthEnableRequest(), as: AuthEnableResponse.self)
        return member
    }

    func addUser(_ name: String, _ password: String?) throws {
        try call(
            .userAdd,
            AuthUserAddRequest.with {
                $0.name = name
                if let password {
                    $0.password = password
                } else {
                    $0.options = .with { $0.noPassword = true }
                }
            }, as: AuthUserAddResponse.self)
    }

    func addRole(_ name: String) throws {
        try call(.roleAdd, AuthRoleAddRequest.with { $0.name = name }, as: AuthRoleAddResponse.self)
    }

    func grantRole(_ role: String, to user: String) throws {
        try call(
            .userGrantRole,
            AuthUserGrantRoleRequest.with {
                $0.user = user; $0.role = role
            },
            as: AuthUserGrantRoleResponse.self)
    }

    func allow(
        _ role: String, _ type: Permission.TypeEnum, _ key: String, _ end: String = "", token: String? = nil
    ) throws {
        let request = AuthRoleGrantPermissionRequest.with {
            $0.name = role
            $0.perm = .with {
                $0.permType = type; $0.key = data(key); $0.rangeEnd = data(end)
            }
        }
        try call(.roleGrantPermission, request, as: AuthRoleGrantPermissionResponse.self, token: token)
    }

    @discardableResult func login(_ name: String, _ password: String) throws -> String {
        let request = AuthenticateRequest.with {
            $0.name = name; $0.password = password
        }
        return try call(.authenticate, request, as: AuthenticateResponse.self).token
    }
}
