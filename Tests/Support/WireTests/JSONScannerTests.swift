import Testing

@testable import Wire

@Suite struct `The end of a JSON value` {
    private func end(_ text: String) throws(MalformedJSON) -> Int? {
        var scanner = JSONScanner()
        var offset = 0
        return try scanner.scan(Array(text.utf8), from: &offset) ? offset : nil
    }

    @Test func `is behind its last byte`() throws {
        #expect(try end(#" {"a":[1,{"b":"}\""}]} x"#) == 22)
        #expect(try end("[]{}") == 2)
        #expect(try end("12 ") == 2)
        #expect(try end(#"{"a":"#) == nil)
    }

    @Test func `is found wherever the bytes are split`() throws {
        let text = Array(#"{"k\u00e9y":[-1.5e+3,true,null,"\"}"],"o":{}}"#.utf8)
        for split in 0...text.count {
            var scanner = JSONScanner()
            var offset = 0
            let isWhole = try scanner.scan(Array(text[..<split]), from: &offset)
            #expect(isWhole == (split == text.count), "split at \(split)")
            #expect(offset == split)
            if !isWhole { #expect(try scanner.scan(text, from: &offset), "split at \(split)") }
        }
    }

    @Test func `of a number is the end of the bytes`() throws {
        var scanner = JSONScanner()
        var offset = 0
        #expect(try !scanner.scan(Array("120".utf8), from: &offset))
        #expect(try scanner.end())
    }

    @Test(arguments: [
        ("nonsense", "invalid character 'o' in literal null (expecting 'u')"),
        ("{'a':1}", #"invalid character '\'' looking for beginning of object key string"#),
        (#"{"a" 1}"#, "invalid character '1' after object key"),
        (#"{"a":1 "b"}"#, #"invalid character '"' after object key:value pair"#),
        ("[1 2]", "invalid character '2' after array element"),
        ("{,}", "invalid character ',' looking for beginning of object key string"),
        ("[1,]", "invalid character ']' looking for beginning of value"),
        ("-x", "invalid character 'x' in numeric literal"),
        ("1.x", "invalid character 'x' after decimal point in numeric literal"),
        (#""\x""#, "invalid character 'x' in string escape code"),
        ("\"a\nb\"", #"invalid character '\n' in string literal"#),
    ])
    func `is not looked for in what is none`(text: String, complaint: String) {
        #expect(throws: MalformedJSON(text: complaint)) { try end(text) }
    }

    @Test func `is not looked for beyond ten thousand levels`() {
        let deep = String(repeating: "[", count: 10_001)
        #expect(throws: MalformedJSON(text: "invalid character '[' exceeded max depth")) { try end(deep) }
    }
}
