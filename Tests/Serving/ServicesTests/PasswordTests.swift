import EtcdAPI
import SwiftProtobuf
import Testing

@testable import Services

/// How passwords are checked and hashed beside the event loop.
@Suite struct PasswordTests {
    typealias Failure = TestMember.Failure

    @Test func `a password that changed while it was checked is checked again`() throws {
        let member = try TestMember.withAuthentication()
        let root = try member.login("root", "secret")
        member.holdsPasswords = true
        let stream = member.open(.authenticate)
        try member.send(
            stream,
            AuthenticateRequest.with {
                $0.name = "u"; $0.password = "pw"
            }, end: true)
        try member.allow("r", .read, "x", token: root)
        #expect(member.status(stream) == nil)
        // The first check was at an older auth revision; it leads to a second one.
        member.workPasswords()
        #expect(member.status(stream) == nil)
        member.workPasswords()
        try member.check(stream)
    }

    @Test func `a check nobody works on ends with the request's time`() throws {
        let member = try TestMember.withAuthentication()
        member.holdsPasswords = true
        let stream = member.open(.authenticate)
        try member.send(
            stream,
            AuthenticateRequest.with {
                $0.name = "u"; $0.password = "pw"
            }, end: true)
        member.advance(.seconds(8))
        #expect(member.status(stream) == Failure(code: 14, text: "etcdserver: request timed out"))
        member.workPasswords()
    }

    @Test func `bcrypt's own refusals come with their text`() throws {
        let member = try TestMember()
        #expect(throws: Failure(code: 2, text: "bcrypt: password length exceeds 72 bytes")) {
            try member.addUser("u", String(repeating: "x", count: 73))
        }
        #expect(throws: Failure(code: 3, text: "etcdserver: user name is empty")) {
            try member.addUser("", "x")
        }
    }
}
