import Testing
import Wire

struct HexadecimalTests {
    @Test func `a number is padded and never cut, and a negative one shows its bits`() {
        #expect(hexText(0xab, width: 4) == "00ab" && hexText(0x12345, width: 4) == "12345")
        #expect(hexText(Int64(-2)) == "fffffffffffffffe")
    }

    @Test func `only hexadecimal digits have a value`() {
        for byte in UInt8.min...UInt8.max {
            #expect(hexDigit(byte).map(Int.init) == Character(Unicode.Scalar(byte)).hexDigitValue)
        }
        #expect(lowerHexNumber(ArraySlice("09af".utf8)) == 0x09af)
        #expect(lowerHexNumber(ArraySlice("09AF".utf8)) == nil)
    }

    @Test func `a percent sign needs its two digits`() {
        #expect(percentDecoded("a%2Cb%ff".utf8) == [0x61, 0x2c, 0x62, 0xff])
        for text in ["%", "%2", "%zz", "%+1"] { #expect(percentDecoded(text.utf8) == nil) }
    }
}
