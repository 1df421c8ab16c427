import EtcdAPI
import EtcdClient
import Terminal
import Wire

extension Etcdctl {
    static let member = Command(
        use: "member <subcommand>", short: "Membership related commands", group: .maintenance,
        commands: [addMember, removeMember, updateMember, listMembers, promoteMember])

    private static let consistency = Flag(
        "consistency", Array("l".utf8), "Linearizable(l) or Serializable(s)")

    private static let listMembers = Command(
        use: "list", short: "Lists all members in the cluster",
        long: """
            Lists the members of the cluster. In the simple format each is a line:
            ID, Status, Name, Peer Addrs, Client Addrs, Is Learner.
            """,
        flags: [consistency]
    ) { invocation in
        var invocation = invocation
        var request = MemberListRequest()
        request.linearizable = try !isSerializable(invocation.text(consistency))
        let (client, printer) = try await invocation.connect()
        let response: MemberListResponse = try await client.ask(.memberList, request)
        try printer.print(response)
    }

    private static let peerURLs = Flag("peer-urls", [UInt8](), "comma separated peer URLs for the member.")
    private static let learner = Flag("learner", false, "indicates if the new member is raft learner")

    private static let addMember = Command(
        use: "add <memberName> [options]", short: "Adds a member into the cluster",
        flags: [peerURLs, learner]
    ) { invocation in
        var invocation = invocation
        if invocation.arguments.isEmpty { throw Exit.badArguments("member name not provided") }
        if invocation.arguments.count > 1 {
            let urls = invocation.arguments.indices.map(invocation.text).filter {
                $0.lowercased().hasPrefix("http")
            }
            throw Exit.badArguments(
                "too many arguments" + urls.map { ", did you mean --peer-urls=\($0)" }.joined())
        }
        var request = MemberAddRequest()
        request.peerUrls = try urls(invocation)
        request.isLearner = invocation[learner]
        let (client, printer) = try await invocation.connect()
        let response: MemberAddResponse = try await client.ask(.memberAdd, request)
        try printer.print(MemberAddition(response: response, isLearner: request.isLearner))
        if response.member.isLearner, !request.isLearner {
            report("note: the member begins as a learner, and gets its vote by itself when it has caught up")
        }
        guard printer.format == .simple else { return }
        // What the new member is started with. The answer has the list as it is now.
        let name = invocation.text(0)
        let cluster = response.members.flatMap { member in
            member.peerUrls.map { "\(member.id == response.member.id ? name : member.name)=\($0)" }
        }
        printer.line("")
        printer.line(assignment("ETCD_NAME", name))
        printer.line(assignment("ETCD_INITIAL_CLUSTER", cluster.joined(separator: ",")))
        printer.line(assignment("ETCD_INITIAL_ADVERTISE_PEER_URLS", invocation.text(peerURLs)))
        printer.line(assignment("ETCD_INITIAL_CLUSTER_STATE", "existing"))
    }

    /// One line for a shell or a file of variables: in etcd's double quotes, unless a shell would expand
    /// something in them.
    private static func assignment(_ variable: String, _ value: String) -> String {
        let expands = value.utf8.contains { "$`!".utf8.contains($0) }
        return variable + "=" + (expands ? value.oneLine.shellWord : goQuoted(value))
    }

    private static let removeMember = Command(
        use: "remove <memberID>", short: "Removes a member from the cluster"
    ) { invocation in
        var invocation = invocation
        var request = MemberRemoveRequest()
        request.id = try memberArgument(invocation)
        let (client, printer) = try await invocation.connect()
        let response: MemberRemoveResponse = try await client.ask(.memberRemove, request)
        try printer.print(MemberChange(response, request.id, "removed from"))
    }

    private static let updateMember = Command(
        use: "update <memberID> [options]", short: "Updates a member in the cluster", flags: [peerURLs]
    ) { invocation in
        var invocation = invocation
        var request = MemberUpdateRequest()
        request.id = try memberArgument(invocation)
        request.peerUrls = try urls(invocation)
        let (client, printer) = try await invocation.connect()
        let response: MemberUpdateResponse = try await client.ask(.memberUpdate, request)
        try printer.print(MemberChange(response, request.id, "updated in"))
    }

    private static let promoteMember = Command(
        use: "promote <memberID>", short: "Promotes a non-voting member in the cluster"
    ) { invocation in
        var invocation = invocation
        var request = MemberPromoteRequest()
        request.id = try memberArgument(invocation)
        let (client, printer) = try await invocation.connect()
        let response: MemberPromoteResponse = try await client.ask(.memberPromote, request)
        try printer.print(MemberChange(response, request.id, "promoted in"))
    }

    private static func memberArgument(_ invocation: Invocation) throws(Exit) -> UInt64 {
        try invocation.expect(1, "member ID is not provided")
        return try memberNumber(invocation.arguments[0], "bad member ID arg (%), expecting ID in Hex")
    }

    /// The peer URLs given. Whatever is no URL is refused here: the server's answer would not name it.
    private static func urls(_ invocation: Invocation) throws(Exit) -> [String] {
        let text = invocation.text(peerURLs)
        if text.isEmpty { throw .badArguments("member peer urls not provided") }
        let urls = text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        for url in urls {
            let scheme = url.split(separator: ":", maxSplits: 1).first ?? ""
            if !["http", "https", "unix", "unixs"].contains(scheme) || !url.contains("://") {
                throw Exit(.error, "URL scheme must be http, https, unix, or unixs: \(url)")
            }
        }
        return urls
    }
}
