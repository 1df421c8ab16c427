import Archive
import Terminal
import Testing

@testable import OfflineCommands

struct ArchiveCommandTests {
    @Test(arguments: [
        ("backup:", "backup:a/b"), ("backup:etcd", "backup:etcd/a/b"), ("/mnt/copy/", "/mnt/copy/a/b"),
    ]) func `a path of the copy stands behind the remote`(remote: String, name: String) {
        #expect(Rclone(remote: remote).name("a/b") == name)
        #expect(Rclone(remote: remote).name("") == remote)
    }

    @Test func `a folder with a colon is not taken for a remote`() {
        #expect(["to:here//", "/a//b/"].map(Rclone.local) == ["./to:here", "/a/b"])
    }

    @Test func `the receipt that promises most counts, and other files do not`() {
        let lines = [
            "9;c/run/safe-26-30-0", "9;c/run/safe-6-9-99", "9;c/run/safe-99-99-0.partial", "nonsense",
        ]
        #expect(Listing(lines: lines.map { $0[...] })["c/run"].receipt?.revision == 26)
    }

    @Test(arguments: [
        ("archive copy --retention=week a b", "--retention week"),
        ("archive copy --every=0 a b", "--every 0"),
        ("snapshot restore a --to-revision=2 --to-time=2026-11-22T09:05:54Z", "not both"),
    ]) func `a wrong flag is named before anything is done`(line: String, expected: String) {
        let result = outcome(Etcdutl.self, of: line.split(separator: " ").map(String.init))
        #expect(result.status == 2 && result.message.contains(expected))
    }
}
