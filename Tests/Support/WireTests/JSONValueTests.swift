import Testing
import Wire

@Suite struct JSONValueTests {
    private func parse(_ text: String) -> JSONValue? { JSONValue(parsing: Array(text.utf8)) }

    @Test func `every kind of value is read`() {
        let list = JSONValue.array([.number("-1.5e3"), .bool(true), .bool(false), .null, .object([:])])
        #expect(
            parse(#" { "a\n" : [ -1.5e3 , true,false,null,{ } ] , "b":"\ud83d\ude00é" } "#)
                == .object(["a\n": list, "b": .string("😀é")]))
        #expect(parse("18446744073709551615")?.unsigned == .max)
    }

    @Test(arguments: ["", " ", "{", "[1,]", "1 2", "{}x", "tru", #""\ud83d""#, #"{"a" 1}"#, "\"\n\""])
    func `what is not one value is refused`(text: String) { #expect(parse(text) == nil) }

    @Test(arguments: [64, 65]) func `depth is limited`(depth: Int) {
        let text = String(repeating: "[", count: depth) + String(repeating: "]", count: depth)
        #expect((parse(text) != nil) == (depth == 64))
    }
}
