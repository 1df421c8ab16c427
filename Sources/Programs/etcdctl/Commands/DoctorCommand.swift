import Doctor
import EtcdClient
import Terminal
import Wire

extension Etcdctl {
    static let doctor = Command(
        use: "doctor", short: "Says what is wrong with the cluster, or will be, and what to do next",
        long: """
            Asks every member of the cluster how it is, compares what they say, and prints in plain words
            what is wrong or will be, each with the next command to type.

            What it cannot ask is listed as unknown, with the reason and the flag that helps.

            Ends with status 1 if anything is wrong now, or a member could not be asked.
            `--write-out=json` is for programs.
            """,
        group: .utility
    ) { invocation in
        var invocation = invocation
        try invocation.expect(0, "doctor accepts no arguments")
        let etcdctl = SuggestedCommand(invocation)
        let (configuration, printer) = try await invocation.prepare()
        let report = try await DoctorReport(examining: configuration, etcdctl, comparesData: true)
        try printer.print(report)
        if !report.isHealthy { throw Exit(.error, nil) }
    }
}

extension DoctorReport: Tabular {
    func writeSimple(_ printer: Printer) {
        for line in lines { printer.line(line) }
    }
}

extension SuggestedCommand {
    /// Has to be called before the environment is read, which the next command reads by itself.
    init(_ invocation: Invocation) {
        func given(_ texts: [Flag<[UInt8]>], _ switches: [Flag<Bool>]) -> [(String, String)] {
            texts.filter { invocation.isGiven($0) }.map { ($0.name, invocation.text($0)) }
                + switches.filter { invocation.isGiven($0) }.map { ($0.name, "\(invocation[$0])") }
        }
        let endpoints = invocation[GlobalFlags.endpoints].texts.map(Secrets.hidden(inURLsOf:))
        let user = String(
            decoding: invocation[GlobalFlags.user].prefix { $0 != UInt8(ascii: ":") }, as: UTF8.self)
        self.init(
            endpoints: invocation.isGiven(GlobalFlags.endpoints) ? endpoints : nil,
            tls: given(
                [GlobalFlags.cacert, GlobalFlags.cert, GlobalFlags.key],
                [GlobalFlags.insecureTransport, GlobalFlags.insecureSkipVerify]),
            user: user.isEmpty ? nil : user,
            discovery: given(
                [GlobalFlags.discoveryDomain, GlobalFlags.discoveryName], [GlobalFlags.insecureDiscovery]),
            hasEndpointsVariable: !(environmentValue("ETCDCTL_ENDPOINTS") ?? []).isEmpty)
    }
}
