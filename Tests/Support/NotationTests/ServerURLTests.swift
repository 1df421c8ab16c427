import GoFlags
import Notation
import Testing

struct ServerURLTests {
    @Test(arguments: [
        (" HTTP://A_b:01\n", "http A_b 1 A_b:01 http://A_b:01"), ("http://:", "http  0 : http://:"),
        ("https://u:p@w@h:2?a#b c", "https h 2 h:2 https://u:p%40w@h:2?a#b%20c"),
        ("http://[fe80::1%25lo]:1", "http fe80::1%lo 1 [fe80::1%lo]:1 http://[fe80::1%25lo]:1"),
        ("http://a:70000", "http a none a:70000 http://a:70000"),
        ("unixs:///run/a b%21", "unixs  none /run/a b! unixs:///run/a%20b%21"),
        ("unix://./s:1", "unix . none ./s:1 unix://./s:1"), ("unix:/s?a", "unix  none /s unix:/s?a"),
    ])
    func `a URL is split and written as by Go`(text: String, parts: String) throws {
        let url = try ServerURL(text)
        let port = url.port?.description ?? "none"
        #expect("\(url.scheme) \(url.host) \(port) \(url.address) \(url.text)" == parts)
    }

    @Test(arguments: [
        ("", "URL scheme must be"), ("/a:1", "URL scheme must be"), (":1", "missing protocol scheme"),
        ("10.0.0.1:1", "first path segment"), ("http://a:1?\nx", "control character"),
        ("unix://a:b", "invalid port \":b\""), ("http://::1:2", "invalid port \"::1:2\""),
        ("http://", "host:port"), ("http://[::1]", "host:port"), ("http://u:p@a", "host:port"),
        ("http://[::1:2", "missing ']'"), ("http://[10.0.0.4]:1", "invalid IP-literal"),
        ("http://[a]:1", "ParseAddr"), ("http://a b:1", "host name"), ("http://%zz:1", "escape \"%zz\""),
        ("http://a%0a:1", "escape"), ("http://[fe80::1%lo]:1", "escape"), ("unix:///a%", "escape"),
        ("http://[::1%25é]:1", "escape"), ("http://a:1/", "must not contain a path"),
    ])
    func `the fault of a URL is named`(text: String, fault: String) {
        let error = #expect(throws: ValueError.self) { try ServerURL(text) }
        #expect(error?.text.contains(fault) == true)
    }

    @Test func `brackets around any host are no reason not to dial it`() {
        #expect(ServerURL.dialled("http://[10.0.0.4]:1")?.host == "10.0.0.4")
        #expect(ServerURL.dialled("http://[::1]:1")?.host == "::1")
        #expect(ServerURL.address("[a]:1")?.host == "a")
    }

    @Test func `an address has a host and a port, and its zone may be plain`() {
        for text in ["[fe80::1%lo]:1", "[fe80::1%25lo]:1"] {
            #expect(ServerURL.address(text)?.host == "fe80::1%lo")
        }
        #expect(ServerURL.address(":1")?.port == 1)
        for text in ["a", "a:1/b", "a:1?b", "u@a:1", "::1:2"] { #expect(ServerURL.address(text) == nil) }
    }
}
