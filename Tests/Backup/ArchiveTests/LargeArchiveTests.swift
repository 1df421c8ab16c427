import Glibc
import Raft
import Synchronization
import TestSupport
import Testing

@testable import Archive

/// What the archiver does twice a second costs the same after a week as after a minute.
struct LargeArchiveTests {
    private func header(_ first: UInt64, _ last: UInt64, size: UInt64 = 1) -> FileHeader {
        FileHeader(
            kind: first == last ? .base : .entries, origin: FileHeader.Origin(), from: Member.moment(first),
            to: Member.moment(last), size: size)
    }

    /// The least processor time, in nanoseconds, of adding a file to a run and deciding what follows.
    private func turnTime(files: UInt64) -> Int {
        let (run, base) = (Run("run", on: QuickDisk()), header(files, files))
        for index in 0..<files { run.add(header(index, index + 1, size: Limits.mergeSize)) }
        run.add(base)
        func now() -> Int {
            var time = timespec()
            clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
            return time.tv_sec * 1_000_000_000 + time.tv_nsec
        }
        let times = (files..<files + 20).map { index in
            let (began, retention) = (now(), Retention(sizeMax: 1 << 50))
            run.add(header(index, index + 1))
            #expect(!retention.wantsBase(after: base, in: run, at: base.to.time))
            #expect(retention.filesToMerge(in: run) == nil && !retention.isExceeded(by: [run]))
            return now() - began
        }
        return times.min() ?? 0
    }

    @Test func `a turn costs as much with a hundred times the files`() {
        #expect(turnTime(files: 10_000) < 10 * turnTime(files: 100))
    }

    @Test func `a large folder is listed more rarely, and still checked`() throws {
        let archive = Scratch()
        let member = try Member(archive).write(files: 0)
        for _ in 0..<2000 {
            member.apply()
            _ = try member.archiver.writeEntries(at: member.moment.time)
        }
        member.disk.listedNames.store(0, ordering: .relaxed)
        for _ in 0..<20 { try member.archiver.tidy(at: member.moment.time) }
        let listed = member.disk.listedNames.load(ordering: .relaxed)
        #expect((2000...20 * Limits.filesListedPerTidying).contains(listed))
        unlink(archive.files.sorted()[1000])
        for _ in 0..<5 { try member.archiver.tidy(at: member.moment.time) }
        #expect(member.gaps == 1)
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `an outline that follows the files equals one that is made anew`(seed: UInt64) {
        var random = Seeded(seed: seed)
        var (files, outline) = ([ArchiveFile](), RunOutline([]))
        func anew() -> RunOutline {
            RunOutline(files.sorted { ($0.from.index, $1.end.index) < ($1.from.index, $0.end.index) })
        }
        for _ in 0..<200 {
            let length: UInt64 = [0, 1, 1, 1, 4, 16][random.below(6)]
            let first = UInt64(random.below(8)) * max(length, 1)
            let file = ArchiveFile(header(first, first + length, size: first + 1))
            if let place = files.firstIndex(of: file) {
                if !outline.remove(files.remove(at: place)) { outline = anew() }
            } else {
                files.append(file)
                outline.add(file)
            }
            let right = anew()
            #expect(
                outline.bases == right.bases && outline.unmerged == right.unmerged
                    && outline.size == right.size)
            #expect(outline.merged.count == right.merged.count)
            #expect(outline.merged.allSatisfy { pair in right.merged.contains { $0 == pair } })
        }
    }
}
