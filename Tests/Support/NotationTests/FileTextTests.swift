import Notation
import Testing

struct FileTextTests {
    @Test func `a file may be saved as Windows saves it`() {
        let text = "name: \u{e9}\r\n"
        let units = Array(text.utf16)
        let little: [UInt8] = [0xff, 0xfe] + units.flatMap { [UInt8($0 & 0xff), UInt8($0 >> 8)] }
        let big: [UInt8] = [0xfe, 0xff] + units.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xff)] }
        let marked: [UInt8] = [0xef, 0xbb, 0xbf] + Array(text.utf8)
        for bytes in [Array(text.utf8), marked, little, big] {
            #expect(fileText(bytes) == text)
        }
    }

    @Test func `a byte that is no text spoils only itself`() {
        #expect(fileText([0x61, 0xe9, 0x62]) == "a\u{fffd}b")
        #expect(fileText([0xef, 0xbb, 0xbf, 0x61, 0xe9]) == "a\u{fffd}")
    }
}
