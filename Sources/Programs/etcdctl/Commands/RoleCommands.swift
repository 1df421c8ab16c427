import EtcdAPI
import EtcdClient
import FoundationEssentials
import Terminal

extension Etcdctl {
    static let role = Command(
        use: "role <subcommand>", short: "Role related commands", group: .authentication,
        commands: [addRole, deleteRole, getRole, listRoles, grantPermission, revokePermission])

    private static let addRole = Command(use: "add <role name>", short: "Adds a new role") { invocation in
        var invocation = invocation
        try invocation.expect(1, "role add command requires role name as its argument")
        var request = AuthRoleAddRequest()
        request.name = invocation.text(0)
        let (client, printer) = try await invocation.connect()
        let response: AuthRoleAddResponse = try await client.ask(.roleAdd, request)
        try printer.print(Done(response, "Role \(request.name) created"))
    }

    private static let deleteRole = Command(use: "delete <role name>", short: "Deletes a role") {
        invocation in
        var invocation = invocation
        try invocation.expect(1, "role delete command requires role name as its argument")
        var request = AuthRoleDeleteRequest()
        request.role = invocation.text(0)
        let (client, printer) = try await invocation.connect()
        let response: AuthRoleDeleteResponse = try await client.ask(.roleDelete, request)
        try printer.print(Done(response, "Role \(request.role) deleted"))
    }

    private static let getRole = Command(
        use: "get <role name>", short: "Gets detailed information of a role"
    ) { invocation in
        var invocation = invocation
        try invocation.expect(1, "role get command requires role name as its argument")
        var request = AuthRoleGetRequest()
        request.role = invocation.text(0)
        let (client, printer) = try await invocation.connect()
        let response: AuthRoleGetResponse = try await client.ask(.roleGet, request)
        try printer.print(RolePermissions(response: response, role: request.role))
    }

    private static let listRoles = Command(use: "list", short: "Lists all roles") { invocation in
        var invocation = invocation
        try invocation.expect(0, "role list command requires no arguments")
        let (client, printer) = try await invocation.connect()
        let response: AuthRoleListResponse = try await client.ask(.roleList, AuthRoleListRequest())
        try printer.print(response)
    }

    private static let grantPrefix = Flag("prefix", false, "grant a prefix permission")
    private static let grantFromKey = Flag(
        "from-key", false,
        "grant a permission of keys that are greater than or equal to the given key using byte compare")

    private static let grantPermission = Command(
        use: "grant-permission [options] <role name> <permission type> <key> [endkey]",
        short: "Grants a key to a role", flags: [grantPrefix, grantFromKey]
    ) { invocation in
        var invocation = invocation
        if invocation.arguments.count < 3 {
            throw Exit.badArguments(
                "role grant command requires role name, permission type, and key [endkey] as its argument")
        }
        var request = AuthRoleGrantPermissionRequest()
        request.name = invocation.text(0)
        switch invocation.text(1).uppercased() {
        case "READ": request.perm.permType = .read
        case "WRITE": request.perm.permType = .write
        case "READWRITE": request.perm.permType = .readwrite
        default: throw Exit.badArguments("invalid permission type: \(invocation.text(1))")
        }
        let range = try range(invocation, invocation.arguments.dropFirst(2))
        request.perm.key = Data(range.key)
        request.perm.rangeEnd = Data(range.end)
        let (client, printer) = try await invocation.connect()
        let response: AuthRoleGrantPermissionResponse = try await client.ask(.roleGrantPermission, request)
        try printer.print(Done(response, "Role \(request.name) updated"))
    }

    private static let revokePrefix = Flag("prefix", false, "revoke a prefix permission")
    private static let revokeFromKey = Flag(
        "from-key", false,
        "revoke a permission of keys that are greater than or equal to the given key using byte compare")

    private static let revokePermission = Command(
        use: "revoke-permission <role name> <key> [endkey]", short: "Revokes a key from a role",
        flags: [revokePrefix, revokeFromKey]
    ) { invocation in
        var invocation = invocation
        if invocation.arguments.count < 2 {
            throw Exit.badArguments(
                "role revoke-permission command requires role name and key [endkey] as its argument")
        }
        var request = AuthRoleRevokePermissionRequest()
        request.role = invocation.text(0)
        let range = try range(invocation, invocation.arguments.dropFirst())
        request.key = Data(range.key)
        request.rangeEnd = Data(range.end)
        let (client, printer) = try await invocation.connect()
        let response: AuthRoleRevokePermissionResponse = try await client.ask(.roleRevokePermission, request)
        try printer.print(
            Revoked(response: response, key: invocation.arguments[1], end: range.end, role: request.role))
    }

    /// The keys that a permission is about. That of all keys begins with a zero byte, as servers have it.
    private static func range(
        _ invocation: Invocation, _ keys: ArraySlice<[UInt8]>
    ) throws(Exit) -> (key: [UInt8], end: [UInt8]) {
        let isPrefix = invocation[grantPrefix]
        let isFromKey = invocation[grantFromKey]
        if isPrefix, isFromKey { throw .badArguments("--from-key and --prefix flags are mutually exclusive") }
        guard let key = keys.first, !key.isEmpty else { return ([0], isPrefix || isFromKey ? [0] : []) }
        if let end = keys.dropFirst().first {
            if isPrefix { throw .badArguments("unexpected endkey argument with --prefix flag") }
            if isFromKey { throw .badArguments("unexpected endkey argument with --from-key flag") }
            return (key, end)
        }
        if isPrefix { return (key, KeyRange.endOfPrefix(key)) }
        return (key, isFromKey ? [0] : [])
    }
}
