import Testing
import Wire

@Suite struct JSONWriterTests {
    static let text = "\"\\/\n\r\t\u{0}\u{8}\u{c}\u{1f} <&>\u{7f}é\u{2027}\u{2028}\u{2029}\u{202a}😀"

    @Test(
        arguments: [
            ([], "\\u0008\\u000c\\u001f <&>\u{7f}é\u{2027}\u{2028}\u{2029}\u{202a}😀"),
            (.short, "\\b\\f\\u001f <&>\u{7f}é\u{2027}\u{2028}\u{2029}\u{202a}😀"),
            (.encodingJSON, "\\b\\f\\u001f \\u003c\\u0026\\u003e\u{7f}é\u{2027}\\u2028\\u2029\u{202a}😀"),
            (.stored, "\\u0008\\u000c\\u001f \\u003c\\u0026\\u003e\u{7f}é\u{2027}\\u2028\\u2029\u{202a}😀"),
            (.dump, "\\u0008\\u000c\\u001f <&>\\u007fé\u{2027}\\u2028\\u2029\u{202a}😀"),
        ] as [(JSONEscapes, String)])
    func `each encoder escapes what its original in Go does`(escapes: JSONEscapes, end: String) {
        let expected = #""\"\\/\n\r\t\u0000"# + end + "\""
        var json = JSONWriter(escapes)
        json.text(nil, Self.text)
        json.text(utf8: Array(Self.text.utf8))
        #expect(json.string == expected + "," + expected)
    }

    @Test func `bytes that are no UTF-8 become U+FFFD`() {
        let json = JSONWriter.object { $0.text("x", utf8: [0x61, 0xff, 0x62, 0xe2, 0x80]) }
        #expect(json.bytes == Array("{\"x\":\"a\u{fffd}b\u{fffd}\"}".utf8))
    }

    @Test func `commas stand between values and nowhere else`() {
        var json = JSONWriter.object(.stored) { json in
            json.object("a") { _ in }
            json.array("b", [[], [1, 2]]) { json, list in json.array(nil, list) { $0.number(nil, $1) } }
            json.texts("<", omitEmpty: ["a", ""])
            json.base64("d", [0xff])
            json.raw("e", "null")
        }
        json.layout("\n")
        json.flag(nil, false)
        #expect(json.string == #"{"a":{},"b":[[],[1,2]],"\u003c":["a",""],"d":"/w==","e":null}"# + "\nfalse")
    }

    @Test(arguments: [0, 7, -7, 10, 123, -1234, Int64.max, .min])
    func `integers are decimal`(value: Int64) {
        var json = JSONWriter()
        json.number(nil, value)
        json.number(nil, UInt64(bitPattern: value), inQuotes: true)
        #expect(json.string == "\(value),\"\(UInt64(bitPattern: value))\"")
    }

    @Test func `empty fields are left out on request`() {
        let json = JSONWriter.object { json in
            json.number("a", omitEmpty: 0)
            json.flag("b", omitEmpty: false)
            json.number("c", omitEmpty: -1)
            json.text("d", omitEmpty: "")
            json.texts("e", omitEmpty: [])
            json.base64("f", omitEmpty: [UInt8]())
        }
        #expect(json.string == #"{"c":-1}"#)
    }

    @Test func `a long array is handed over in pieces`() {
        var drained: [UInt8] = []
        var json = JSONWriter(drain: { drained += $0 })
        json.array(nil, 0..<30_000) { $0.number(nil, $1) }
        #expect(json.bytes.count < drained.count)
        let expected = "[" + (0..<30_000).map(String.init).joined(separator: ",") + "]"
        #expect(drained + json.bytes == Array(expected.utf8))
    }
}

@Suite struct Base64Tests {
    @Test(arguments: [
        ("", ""), ("f", "Zg=="), ("fo", "Zm8="), ("foo", "Zm9v"), ("foob", "Zm9vYg=="), ("fooba", "Zm9vYmE="),
        ("foobar", "Zm9vYmFy"),
    ]) func `base64 is that of RFC 4648`(text: String, expected: String) {
        #expect(Base64.text(Array(text.utf8)) == expected)
        #expect(Base64.bytes(expected) == Array(text.utf8))
    }

    @Test func `bytes above 127 are base64 too`() {
        #expect(Base64.text([0xff, 0, 0xfe, 0x80]) == "/wD+gA==")
    }

    @Test func `base64 goes there and back for every length`() {
        #expect(Array("etcd!".utf8).base64 == Array("ZXRjZCE=".utf8))
        for count in 0..<50 {
            let all = (0..<count).map { UInt8(truncatingIfNeeded: $0 &* 83) }
            #expect([UInt8](base64: all.base64) == all)
            #expect(all.base64.count % 4 == 0)
        }
        for wrong in ["a", "ab", "abc", "ab-_", "a b=", "=abc", "a===", "QQ=A", "====", "ab\"d", "abc\n"] {
            #expect([UInt8](base64: Array(wrong.utf8)) == nil)
        }
    }
}
