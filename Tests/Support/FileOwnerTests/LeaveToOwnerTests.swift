import FileOwner
import Glibc
import TestSupport
import Testing

@Suite(.enabled(if: geteuid() == 0)) struct LeaveToOwnerTests {
    private static let daemon: uid_t = 1234
    private let folder = Scratch()

    init() { chown(folder.path, Self.daemon, Self.daemon) }

    private func owner(afterLeaving path: String) -> uid_t {
        leaveToOwner(path)
        var status = stat()
        stat(path, &status)
        return status.st_uid
    }

    @Test func `a file goes to the owner of its folder, unless everybody may write there`() {
        #expect(owner(afterLeaving: folder.file("db")) == Self.daemon)
        chmod(folder.path, 0o777)
        #expect(owner(afterLeaving: folder.file("other")) == 0)
    }

    @Test func `a link gives nobody the file behind it`() {
        let secret = folder.file("secret")
        symlink(secret, folder.path + "/soft")
        #expect(owner(afterLeaving: folder.path + "/soft") == 0)
        link(secret, folder.path + "/hard")
        #expect(owner(afterLeaving: folder.path + "/hard") == 0)
    }
}
