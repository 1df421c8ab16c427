import Testing
import Wire

struct ShownTextTests {
    @Test func `only what is not printable is escaped in a line`() {
        #expect("a\nb\u{1b}[2J\u{2028} \"ü\\".oneLine == #"a\nb\x1b[2J\u2028 "ü\"#)
    }

    @Test(arguments: [
        ("http://münchen:2380", "http://münchen:2380"), ("", "''"), ("$(a) b", "'$(a) b'"),
        ("a'\u{301}b", "'a'\\''\u{301}b'"),
    ])
    func `a word is quoted where a shell would act on it`(text: String, word: String) {
        #expect(text.shellWord == word)
    }

    @Test(arguments: [
        ("a=http://h:1,b=https://u:p@w@h:2", "a=http://h:1,b=https://u:<hidden>@h:2"),
        ("http://u@h:1 and me@home", "http://u@h:1 and me@home"),
        (#"{"a":"http://h:1","b":"x@y"}"#, #"{"a":"http://h:1","b":"x@y"}"#), ("@://", "@://"),
    ])
    func `of a URL only the password is hidden`(text: String, shown: String) {
        #expect(Secrets.hidden(inURLsOf: text) == shown)
    }
}
