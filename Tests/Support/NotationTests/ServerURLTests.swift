import GoFlags
import Notation
import Testing

struct ServerURLTests {
    @Test(arguments: [
        (" HTTP://A_b:01\n", "http A_b 1 "), ("http://:2379", "http  2379 "),
        ("https://u:p@w@h:2?a#b", "https h 2 "),
        ("http://[fe80::1%25lo]:1", "http fe80::1%lo 1 "),
        ("http://xn--bcher-kva.de:1", "http xn--bcher-kva.de 1 "),
        ("unix://localhost:2379", "unix localhost 2379 "), ("unixs:///run/a b%", "unixs  0 /run/a b%"),
        ("unix://./s:1", "unix . 0 /s:1"), ("unix://s", "unix s 0 "),
    ])
    func `a URL is split as Go splits it`(text: String, parts: String) throws {
        let url = try ServerURL(text)
        #expect("\(url.scheme) \(url.host) \(url.port ?? 0) \(url.path)" == parts)
    }

    @Test(arguments: [
        ("", "URL scheme must be"), ("/a:1", "URL scheme must be"), ("unix:s", "URL scheme must be"),
        ("10.0.0.1:1", "first path segment"), ("http://a:1?\nx", "control character"),
        ("http://a:70000", "invalid port \":70000\""), ("unix://a:b", "invalid port \":b\""),
        ("http://", "host:port"), ("http://a:", "host:port"), ("http://::1:2", "host:port"),
        ("http://[::1]", "host:port"), ("http://[::1:2", "host:port"), ("http://u:p@a", "host:port"),
        ("http://a b:1", "host name"), ("http://%zz:1", "host name"), ("http://a%0a:1", "host name"),
        ("http://[fe80::1%lo]:1", "host name"), ("http://a:1/", "must not contain a path"),
    ])
    func `the fault of a URL is named`(text: String, fault: String) {
        let error = #expect(throws: ValueError.self) { try ServerURL(text) }
        #expect(error?.text.contains(fault) == true)
    }

    @Test func `an address has a host and a port, and its zone may be plain`() {
        for text in ["[fe80::1%lo]:1", "[fe80::1%25lo]:1"] {
            #expect(ServerURL.address(text)?.host == "fe80::1%lo")
        }
        #expect(ServerURL.address(":1")?.port == 1)
        for text in ["a", "a:1/b", "a:1?b", "u@a:1", "::1:2"] { #expect(ServerURL.address(text) == nil) }
    }
}
