import Testing

@testable import Net

@Suite struct `The files of the resolver` {
    @Test(arguments: [
        ("", "n", ["n.home.test.", "n."]),
        ("search a b.\r\n", "n.m", ["n.m.", "n.m.a.", "n.m.b."]),
        ("search a\ndomain b\noptions rotate ndots:2", "n.m", ["n.m.b.", "n.m."]),
        ("search .\n;search a", "n", ["n."]),
        ("search a", "n.", ["n."]),
    ])
    func `give the names to ask for`(file: String, name: String, candidates: [String]) {
        #expect(SearchList(Array(file.utf8), hostName: "me.home.test").candidates(for: name) == candidates)
    }

    @Test func `give every line of a host, but for those without an address`() throws {
        let hosts = HostsFile(Array("::1 a\tB.c\nnone a\n10.0.0.1 A # b.c\n0:0::1 d.\nfe80::1%lo a".utf8))
        #expect(hosts.addresses(of: "a") == ["::1", "10.0.0.1", "fe80::1%lo"])
        #expect(hosts.addresses(of: "b.c.") == ["::1"])
        #expect(hosts.names(of: try #require(SocketAddress(literal: "::1"))) == ["a", "B.c", "d"])
    }
}
