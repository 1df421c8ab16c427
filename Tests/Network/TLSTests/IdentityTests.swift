import Glibc
import Testing

@testable import TLS

@Suite struct `Certificates that are renewed` {
    private let certificates = Certificates()

    /// Puts the files of a pair where others were, as `mv` does.
    private func replace(_ path: String, by other: String) { #expect(rename(other, path) == 0) }

    private func identity(_ pair: Certificates.Pair) throws -> TLSIdentity {
        try TLSIdentity(
            .server,
            TLSSettings(
                certificateFile: pair.certificate, keyFile: pair.key,
                peer: .signed(by: certificates.authority.certificate)))
    }

    @Test func `new files are read once they have come to rest`() throws {
        let pair = certificates.pair("own", names: nil)
        let identity = try identity(pair)
        let first = identity.current
        #expect(identity.renew() == nil && identity.renew() == nil)
        let next = certificates.pair("next", names: nil, days: 9)
        replace(pair.certificate, by: next.certificate)
        #expect(identity.renew() == nil)
        replace(pair.key, by: next.key)
        #expect(identity.renew() == nil)
        #expect(identity.current === first)
        #expect(identity.renew() == .renewed)
        #expect(identity.current !== first)
        #expect(identity.current.expiries.map(\.part) == [.certificate, .authorities])
        #expect(identity.renew() == nil)
    }

    @Test func `files that are no good are refused once, and change nothing`() throws {
        let pair = certificates.pair("own", names: nil)
        let identity = try identity(pair)
        let first = identity.current
        replace(pair.certificate, by: certificates.pair("next", names: nil).certificate)
        #expect(identity.renew() == nil)
        #expect(identity.renew() == .refused(.material(.key, "tls: private key does not match public key")))
        #expect(identity.renew() == nil)
        unlink(pair.key)
        #expect(identity.renew() == nil)
        #expect(
            identity.renew() == .refused(.material(.key, "open \(pair.key): no such file or directory")))
        #expect(identity.current === first)
    }

    @Test func `a certificate of our own is made once, for its hosts`() throws {
        let folder = certificates.directory
        let hosts = ["127.0.0.1", "localhost", "::1"]
        let made = try SelfSigned.make(in: folder, hosts: hosts, years: 2)
        let again = try SelfSigned.make(in: folder, hosts: ["other"], years: 2)
        #expect(made == again)
        let identity = try TLSIdentity(
            .server, TLSSettings(certificateFile: made.certificate, keyFile: made.key, peer: .anyone))
        let days = (try #require(identity.current.expiries.first).seconds - Int64(time(nil))) / 86_400
        #expect((728...730).contains(days))
        let certificate = try KeyPair(certificateFile: made.certificate, keyFile: made.key).leaf
        #expect((hosts + ["other"]).map(certificate.isValid) == [true, true, true, false])
    }
}

@Suite struct `Who is let in` {
    private let certificates = Certificates()

    private func greeting(
        through between: Certificates.Pair? = nil, _ change: (inout TLSSettings, Certificates.Pair) -> Void
    ) throws -> TLSError? {
        let own = certificates.pair("server", names: "DNS:localhost")
        let client = certificates.pair("client", names: "DNS:client.example", through: between)
        let authority = TLSSettings.Peer.signed(by: certificates.authority.certificate)
        var settings = TLSSettings(certificateFile: own.certificate, keyFile: own.key, peer: authority)
        change(&settings, client)
        let rig = try Rig(
            server: settings,
            client: TLSSettings(certificateFile: client.certificate, keyFile: client.key, peer: authority))
        #expect(try rig.greet() == nil)
        rig.step { rig.serverGreeting != nil }
        return try #require(rig.serverGreeting)
    }

    @Test func `a certificate must have one of the names that are allowed`() throws {
        let refusal = TLSError.refused("client certificate authentication failed")
        #expect(try greeting { settings, _ in settings.names = .hosts(["a", "client.example"]) } == nil)
        #expect(try greeting { settings, _ in settings.names = .hosts(["a"]) } == refusal)
        let name = "client of \(certificates.directory)".suffix(60)
        #expect(try greeting { settings, _ in settings.names = .common([String(name)]) } == nil)
        #expect(try greeting { settings, _ in settings.names = .common(["client"]) } == refusal)
    }

    @Test(arguments: [true, false])
    func `a revoked certificate is refused by its serial number`(isPEM: Bool) throws {
        let refusal = try greeting { settings, client in
            settings.revocationListFile = certificates.revoke([client], isPEM: isPEM)
        }
        #expect(refusal == .refused("transport: certificate serial 03 revoked"))
        #expect(
            try greeting { settings, _ in
                settings.revocationListFile = certificates.revoke([], isPEM: isPEM)
            } == nil)
    }

    @Test func `who was signed by a revoked authority is refused, and a trusted one has no serial number`()
        throws
    {
        let between = certificates.lesserAuthority()
        #expect(try greeting(through: between) { _, _ in } == nil)
        let refusal = try greeting(through: between) { settings, _ in
            settings.revocationListFile = certificates.revoke([between], isPEM: true)
        }
        #expect(refusal == .refused("transport: certificate serial 02 revoked"))
        #expect(
            try greeting { settings, _ in
                settings.revocationListFile = certificates.revoke([certificates.authority], isPEM: true)
            } == nil)
    }
}
