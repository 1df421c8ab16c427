import Glibc
import Testing

@testable import TLS

/// The rules themselves are compared with etcd's in Tests/Acceptance/security/certificate_forms_test.py.
@Suite struct `Chains of certificates` {
    private let certificates = Certificates()

    private func encoded(_ pair: Certificates.Pair) throws -> [UInt8] {
        try #require(PEMFile(pair.certificate, .certificate).certificates.first)
    }

    @Test func `a certificate in which any byte was changed is refused`() throws {
        let roots = CertificatePool([try Certificate(encoded(certificates.authority))])
        func isAccepted(_ bytes: [UInt8]) -> Bool {
            let verified = try? ChainCheck.verify(
                [Certificate(bytes)], roots: roots, purpose: .server, host: "a", now: Int64(time(nil)))
            return verified != nil
        }
        let good = try encoded(certificates.pair("own", names: "DNS:a,IP:::1,email:a@b,URI:c://d:1/e"))
        #expect(isAccepted(good) && !isAccepted(good + [0]))
        for place in good.indices {
            for mask: UInt8 in [1, 0x80] {
                var changed = good
                changed[place] ^= mask
                #expect(!isAccepted(changed), "byte \(place) with \(mask)")
            }
        }
    }

    @Test func `a host with a final dot is valid for the name without it, and is asked for without it`()
        throws
    {
        let own = certificates.pair("server", names: "DNS:n2.example.test")
        let rig = try Rig(
            server: TLSSettings(certificateFile: own.certificate, keyFile: own.key, peer: .anyone),
            client: TLSSettings(peer: .signed(by: certificates.authority.certificate)),
            host: "n2.example.test.")
        #expect(try rig.greet() == nil)
        #expect(rig.server?.session?.askedHost == "n2.example.test")
    }
}
