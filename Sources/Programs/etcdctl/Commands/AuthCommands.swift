import EtcdAPI
import EtcdClient
import Terminal

extension Etcdctl {
    static let auth = Command(
        use: "auth <enable or disable>", short: "Enable or disable authentication", group: .authentication,
        commands: [enableAuth, disableAuth, authStatus])

    private static let enableAuth = Command(use: "enable", short: "Enables authentication") { invocation in
        var invocation = invocation
        try invocation.expect(0, "auth enable command does not accept any arguments")
        let (client, _) = try await invocation.connect()
        do throws(EtcdError) {
            try await client.enableAuthentication()
        } catch {
            // As etcd's tool, it gives the user root its role.
            guard error.message == "etcdserver: root user does not have root role" else { throw error }
            do throws(EtcdError) { try await client.addRole("root") } catch {
                if error.message != "etcdserver: role name already exists" { throw error }
            }
            try await client.grantRole("root", to: "root")
            try await client.enableAuthentication()
        }
        print("Authentication Enabled")
    }

    private static let disableAuth = Command(use: "disable", short: "Disables authentication") { invocation in
        var invocation = invocation
        try invocation.expect(0, "auth disable command does not accept any arguments")
        let (client, _) = try await invocation.connect()
        try await client.disableAuthentication()
        print("Authentication Disabled")
    }

    private static let authStatus = Command(use: "status", short: "Returns authentication status") {
        invocation in
        var invocation = invocation
        try invocation.expect(0, "auth status command does not accept any arguments")
        let (client, printer) = try await invocation.connect()
        let response: AuthStatusResponse = try await client.ask(.authStatus, AuthStatusRequest())
        try printer.print(response)
    }
}
