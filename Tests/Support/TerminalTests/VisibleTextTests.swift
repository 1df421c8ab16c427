import Testing

@testable import Terminal

struct VisibleTextTests {
    @Test(arguments: [
        ("plain\ttext\n", "plain\ttext\n"), ("Grüße 你好 🙂", "Grüße 你好 🙂"),
        ("\u{1b}[31mred\u{1b}]0;title\u{7}", "\\x1b[31mred\\x1b]0;title\\x07"), ("a\rb\u{8}", "a\\x0db\\x08"),
        ("\u{9b}31m", "\\xc2\\x9b31m"), ("\u{202e}txt.exe", "\\xe2\\x80\\xaetxt.exe"),
    ])
    func `text stays, and what steers a terminal is shown`(text: String, shown: String) {
        var visible = VisibleText()
        #expect(String(decoding: visible.escaped(Array(text.utf8), isWhole: true), as: UTF8.self) == shown)
    }

    @Test func `bytes that are no text are shown one by one`() {
        var visible = VisibleText()
        let shown = visible.escaped([0xff, 0x41, 0xc3, 0x28, 0xe4, 0xbd], isWhole: true)
        #expect(String(decoding: shown, as: UTF8.self) == "\\xffA\\xc3(\\xe4\\xbd")
    }

    @Test func `a letter may come in two pieces, wherever it is cut`() {
        let bytes = Array("ü你🙂\u{1b}".utf8)
        for cut in 0...bytes.count {
            var visible = VisibleText()
            let shown =
                visible.escaped(Array(bytes[..<cut]), isWhole: false)
                + visible.escaped(Array(bytes[cut...]), isWhole: true)
            #expect(String(decoding: shown, as: UTF8.self) == "ü你🙂\\x1b")
        }
    }
}
