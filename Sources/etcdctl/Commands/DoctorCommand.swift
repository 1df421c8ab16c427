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

            Ends with status 1 if anything is wrong now. `--write-out=json` is for programs.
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
    fileprivate init(_ invocation: Invocation) {
        let files = [GlobalFlags.cacert, GlobalFlags.cert, GlobalFlags.key].filter { invocation.isGiven($0) }
        let endpoints = GlobalFlags.endpoints
        self.init(
            endpoints: invocation.isGiven(endpoints) ? invocation[endpoints].texts : nil,
            tls: files.map { (flag: $0.name, file: invocation.text($0)) },
            hasEndpointsVariable: !(environmentValue("ETCDCTL_ENDPOINTS") ?? []).isEmpty)
    }
}
