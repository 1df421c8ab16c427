import Raft
import Store
import Testing
import Wire

@Suite struct `Entries that etcd can apply` {
    /// The minor versions from 3.4 to 3.7 that live through the entry.
    private func survivors(_ data: [UInt8]) -> [Int] {
        (4...7).filter {
            EtcdRelease(ClusterVersion(major: 3, minor: $0, patch: 1)).canApply(Entry(id: .zero, data: data))
        }
    }

    private func entry(_ announcement: Announcement, isBare: Bool) -> [UInt8] {
        announcement.entry(id: 1, by: AuthIdentity(user: [], revision: 0), isBare: isBare)
    }

    @Test func `each form of the attributes ends one version`() {
        let attributes = Announcement.attributes(MemberID(1), name: "m", clientURLs: [])
        #expect(survivors(entry(attributes, isBare: true)) == [4, 5, 6])
        #expect(survivors(entry(attributes, isBare: false)) == [5, 6, 7])
        #expect(survivors([]) == [4, 5, 6, 7])
    }

    @Test func `a cluster version ends the versions below it`() {
        let version = Announcement.clusterVersion(ClusterVersion(major: 3, minor: 6))
        #expect(survivors(entry(version, isBare: true)) == [6])
        #expect(survivors(entry(version, isBare: false)) == [6, 7])
    }

    /// An entry that changes the password of ann.
    private func passwordChange(_ password: String, hash: String) -> [UInt8] {
        var (request, data) = ([UInt8](), [UInt8]())
        request.appendField(1, always: Array("ann".utf8))
        if !password.isEmpty { request.appendField(2, always: Array(password.utf8)) }
        if !hash.isEmpty { request.appendField(3, always: Array(hash.utf8)) }
        data.appendField(100, always: [8, 1] as [UInt8])
        data.appendField(1103, always: request)
        return data
    }

    @Test func `a password that is withheld is not for 3.4`() {
        #expect(survivors(passwordChange("secret", hash: "aGFzaA==")) == [4, 5, 6, 7])
        #expect(survivors(passwordChange("withheld:abc", hash: "aGFzaA==")) == [5, 6, 7])
    }

    @Test func `an entry without its password keeps all else`() {
        let entry = Entry(id: .zero, data: passwordChange("secret", hash: "aGFzaA=="))
        #expect(entry.withoutPassword.data == passwordChange("", hash: "aGFzaA=="))
        #expect(entry.withoutPassword.withoutPassword == entry.withoutPassword)
    }

    @Test func `a write of the v2 API ends 3.6 and later`() {
        var data: [UInt8] = []
        data.appendField(2, always: Array("PUT".utf8))
        data.appendField(3, always: Array("/1/key".utf8))
        #expect(survivors(data) == [4, 5])
    }
}
