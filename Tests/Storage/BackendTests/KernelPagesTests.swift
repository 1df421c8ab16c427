import Testing

@testable import Backend

@Suite struct `Kernels with larger pages` {
    @Test func `advice covers whole pages of the kernel`() {
        #expect(ReadAhead.addresses(of: 5..<9, kernelPageSize: 0x1000) == 0x5000..<0x9000)
        #expect(ReadAhead.addresses(of: 5..<9, kernelPageSize: 0x4000) == 0x4000..<0xc000)
        #expect(ReadAhead.addresses(of: 16..<32, kernelPageSize: 0x10000) == 0x10000..<0x20000)
    }
}
