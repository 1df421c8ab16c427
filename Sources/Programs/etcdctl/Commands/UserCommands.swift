import EtcdAPI
import EtcdClient
import Glibc
import Terminal

extension Etcdctl {
    static let user = Command(
        use: "user <subcommand>", short: "User related commands", group: .authentication,
        commands: [addUser, deleteUser, getUser, listUsers, changePassword, grantRole, revokeRole])

    private static let interactive = Flag(
        "interactive", true, "Read password from stdin instead of interactive terminal")
    private static let newPassword = Flag(
        "new-user-password", [UInt8](), "Supply password in the command line for the new user")
    private static let noPassword = Flag(
        "no-password", false, "Create a user without password (CN based auth only)")

    private static let addUser = Command(
        use: "add <user name or user:password> [options]", short: "Adds a new user",
        flags: [interactive, newPassword, noPassword]
    ) { invocation in
        var invocation = invocation
        try invocation.expect(1, "user add command requires user name as its argument")
        var request = AuthUserAddRequest()
        request.name = invocation.text(0)
        request.options.noPassword = invocation[noPassword]
        let given = invocation.text(newPassword)
        if !invocation[noPassword] {
            if !given.isEmpty {
                request.password = given
            } else if let colon = request.name.firstIndex(of: ":") {
                request.password = String(request.name[request.name.index(after: colon)...])
                request.name = String(request.name[..<colon])
                if request.name.isEmpty { throw Exit.badArguments("empty user name is not allowed") }
            } else {
                request.password = try password(of: request.name, invocation)
            }
        }
        let (client, printer) = try await invocation.connect()
        let response: AuthUserAddResponse = try await client.ask(.userAdd, request)
        try printer.print(Done(response, "User \(request.name) created"))
    }

    private static let deleteUser = Command(use: "delete <user name>", short: "Deletes a user") {
        invocation in
        var invocation = invocation
        try invocation.expect(1, "user delete command requires user name as its argument")
        var request = AuthUserDeleteRequest()
        request.name = invocation.text(0)
        let (client, printer) = try await invocation.connect()
        let response: AuthUserDeleteResponse = try await client.ask(.userDelete, request)
        try printer.print(Done(response, "User \(request.name) deleted"))
    }

    private static let detail = Flag("detail", false, "Show permissions of roles granted to the user")

    private static let getUser = Command(
        use: "get <user name> [options]", short: "Gets detailed information of a user", flags: [detail]
    ) { invocation in
        var invocation = invocation
        try invocation.expect(1, "user get command requires user name as its argument")
        var request = AuthUserGetRequest()
        request.name = invocation.text(0)
        let (client, printer) = try await invocation.connect()
        let response: AuthUserGetResponse = try await client.ask(.userGet, request)
        guard invocation[detail] else {
            return try printer.print(UserRoles(response: response, user: request.name))
        }
        printer.line("User: \(request.name)")
        for name in response.roles {
            printer.line("")
            var request = AuthRoleGetRequest()
            request.role = name
            let role: AuthRoleGetResponse = try await client.ask(.roleGet, request)
            try printer.print(RolePermissions(response: role, role: name))
        }
    }

    private static let listUsers = Command(use: "list", short: "Lists all users") { invocation in
        var invocation = invocation
        try invocation.expect(0, "user list command requires no arguments")
        let (client, printer) = try await invocation.connect()
        let response: AuthUserListResponse = try await client.ask(.userList, AuthUserListRequest())
        try printer.print(response)
    }

    private static let changePassword = Command(
        use: "passwd <user name> [options]", short: "Changes password of user", flags: [interactive]
    ) { invocation in
        var invocation = invocation
        try invocation.expect(1, "user passwd command requires user name as its argument")
        var request = AuthUserChangePasswordRequest()
        request.name = invocation.text(0)
        request.password = try password(of: request.name, invocation)
        let (client, printer) = try await invocation.connect()
        let response: AuthUserChangePasswordResponse = try await client.ask(.userChangePassword, request)
        try printer.print(Done(response, "Password updated"))
    }

    private static let grantRole = Command(
        use: "grant-role <user name> <role name>", short: "Grants a role to a user"
    ) { invocation in
        var invocation = invocation
        try invocation.expect(2, "user grant command requires user name and role name as its argument")
        var request = AuthUserGrantRoleRequest()
        request.user = invocation.text(0)
        request.role = invocation.text(1)
        let (client, printer) = try await invocation.connect()
        let response: AuthUserGrantRoleResponse = try await client.ask(.userGrantRole, request)
        try printer.print(Done(response, "Role \(request.role) is granted to user \(request.user)"))
    }

    private static let revokeRole = Command(
        use: "revoke-role <user name> <role name>", short: "Revokes a role from a user"
    ) { invocation in
        var invocation = invocation
        try invocation.expect(2, "user revoke-role requires user name and role name as its argument")
        var request = AuthUserRevokeRoleRequest()
        request.name = invocation.text(0)
        request.role = invocation.text(1)
        let (client, printer) = try await invocation.connect()
        let response: AuthUserRevokeRoleResponse = try await client.ask(.userRevokeRole, request)
        try printer.print(Done(response, "Role \(request.role) is revoked from user \(request.name)"))
    }

    /// Asks for a new password: twice on a terminal, else it is the first word of standard input, or nothing.
    private static func password(of user: String, _ invocation: Invocation) throws -> String {
        guard invocation[interactive], isatty(0) == 1 else {
            let line = String(decoding: Input.line(orRest: true) ?? [], as: UTF8.self)
            return line.split(whereSeparator: \.isWhitespace).first.map(String.init) ?? ""
        }
        let password = try Password.ask("Password of \(user): ")
        if password.isEmpty { throw Exit.badArguments("empty password") }
        if try Password.ask("Type password of \(user) again for confirmation: ") != password {
            throw Exit.badArguments("given passwords are different")
        }
        return password
    }
}
