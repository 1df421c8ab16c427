import Glibc
import Journal
import TestSupport
import Testing

@testable import Archive

/// An archive that stands for its own copy. The file at `failing` is listed, and cannot be read.
private struct FolderStore: RemoteStore {
    let root: String
    var failing = ""

    func heads(in folder: String, of names: [String], size: Int) -> [UInt8] {
        names.flatMap { content(of: $0, in: folder).prefix(size) }
    }

    func contents(of names: [String], in folder: String) -> [UInt8] {
        heads(in: folder, of: names, size: .max)
    }

    private func content(of name: String, in folder: String) -> [UInt8] {
        let path = "\(root)/\(folder)/\(name)"
        return path == failing ? [] : readFile(path)
    }
}

struct CopyTests {
    let archive = Scratch()

    /// The tags of a data directory, and of one that was restored from it.
    private let original = "00000000aaaaaaaa"
    private let restored = "aaaaaaaa11111111"

    private var runs: [LocalRun] { Catalog(archive.path)?.localRuns ?? [] }

    private var listing: Listing {
        var listing = Listing()
        for run in runs {
            for name in (try? QuickDisk().list(run.folder)) ?? [] {
                listing.add(name, size: UInt64(readFile(run.folder + "/" + name).count), to: run.path)
            }
        }
        return listing
    }

    private func leaveReceipts() {
        for run in runs {
            writeFile(run.folder + "/" + Receipt(run.end, until: Int(run.end.time.microseconds)).name, [])
        }
    }

    private func forecast(for run: LocalRun, failing: String = "") throws -> RestoreForecast {
        try RestoreForecast(
            for: run.path, in: listing, of: FolderStore(root: archive.path, failing: failing), at: 0)
    }

    private func writeOriginal(followedBy tag: String, cluster: UInt64) throws {
        try Member(archive, history: original).write(files: 4)
        try Member(archive, cluster: cluster, history: tag, start: Member.moment(1, revision: 5, at: 100))
            .write(files: 2)
        leaveReceipts()
    }

    @Test func `a restored cluster with another id follows the one that it was restored from`() throws {
        try writeOriginal(followedBy: restored, cluster: 8)
        #expect(try archive.restored(.newest) == restored + " 3")
        #expect(try archive.restored(.revision(4)) == original + " 3")
        #expect(try forecast(for: runs[1]) == .settled)
    }

    @Test func `an unrelated cluster follows no other, though it began later`() throws {
        try writeOriginal(followedBy: "bbbbbbbb11111111", cluster: 8)
        #expect(archive.refusal(.newest)?.contains("ambiguous") == true)
        #expect("\(try forecast(for: runs[1]))".hasPrefix("ambiguous"))
    }

    @Test(arguments: [7, 8] as [UInt64])
    func `the claim of an idle original keeps a rehearsal from passing for its successor`(cluster: UInt64)
        throws
    {
        try writeOriginal(followedBy: restored, cluster: cluster)
        #expect("\(try forecast(for: runs[0]))".hasPrefix("superseded"))
        writeFile(runs[0].folder + "/" + Claim(seconds: 200).name, [])
        #expect(archive.refusal(.newest)?.contains("ambiguous") == true)
        for run in runs { #expect("\(try forecast(for: run))".hasPrefix("ambiguous")) }
    }

    @Test func `only a member that is as far makes up for a lost last file`() throws {
        for (id, files) in [(1, 3), (2, 4), (3, 4)] {
            try Member(archive, id: UInt64(id)).write(files: files)
        }
        leaveReceipts()
        for run in runs { #expect(try forecast(for: run) == .settled) }
        let last = archive.files.filter { $0.hasSuffix("4.entries") }
        unlink(last[0])
        #expect(try archive.restored(.newest) == "first 4")
        unlink(last[1])
        #expect(archive.refusal(.newest)?.contains("up to revision 5, which a round had copied") == true)
        #expect(try archive.restored(.revision(4)) == "first 3")
        #expect(try forecast(for: runs[0]) == .incomplete)
    }

    @Test func `a read that fails is an error, and tells nothing about the history`() throws {
        try Member(archive).write(files: 3)
        try Member(archive, history: "second").write(files: 4)
        leaveReceipts()
        for path in archive.files {
            #expect(throws: UnreadFile.self) { try forecast(for: runs[1], failing: path) }
            let copy = try? RunCopy(runs[1], in: listing, of: FolderStore(root: archive.path, failing: path))
            #expect(copy?.abandoned == nil)
        }
    }
}
