import Console
import Doctor
import EtcdAPI
import EtcdClient
import Terminal
import Undo

private enum ConsoleFlags {
    static let port = Flag("port", Int64(0), "The port on 127.0.0.1 (a free one by default)")
    static let readOnly = Flag("read-only", false, "Refuse every change")
}

extension Etcdctl {
    static let console = Command(
        use: "ui", short: "Serves the console for a browser on this machine",
        long: """
            Prints a URL on 127.0.0.1, and serves the console there until it is interrupted. The console
            reaches the cluster with the endpoints, the certificates and the user of this command, so keep
            the URL to yourself. The server needs no flag, and may be etcd.

            With --archive or --audit-log the history has times.
            """,
        group: .utility, isAddition: true,
        flags: [ConsoleFlags.port, ConsoleFlags.readOnly, PastFlags.archive, PastFlags.auditLog]
    ) { invocation in
        var invocation = invocation
        try invocation.expect(0, "ui accepts no arguments")
        guard let port = UInt16(exactly: invocation[ConsoleFlags.port]) else {
            throw Exit.badArguments("--port must be between 0 and 65535")
        }
        let etcdctl = SuggestedCommand(invocation)
        let (configuration, printer) = try await invocation.prepare()
        let client = try await Invocation.client(configuration)
        // Wrong flags are told here, where they can be corrected. A member answers this without a leader too.
        let status: StatusResponse
        do {
            status = try await client.ask(.status, StatusRequest())
        } catch {
            report("The cluster cannot be asked. `etcdctl doctor` with the same flags says what is missing.")
            throw error
        }
        let times = RevisionTimes(invocation)
        _ = try times.times(of: [status.header.revision], cluster: status.header.clusterID)
        let console = try LocalConsole(
            client, configuration, etcdctl, times: times, port: port,
            isReadOnly: invocation[ConsoleFlags.readOnly])
        report("Open this URL, and keep it to yourself. Ctrl-C ends the console.")
        printer.line(console.url)
        printer.output.flush()
        try await console.serve()
    }
}
