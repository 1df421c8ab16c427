import CZlib
import FileOwner
import Glibc
import Synchronization

/// A log file that is renamed when it is full, as by lumberjack in etcd: `etcd.log` becomes
/// `etcd-2026-11-22T09-05-54.312.log`, and `etcd-2026-11-22T09-05-54.312.log.gz` after compression.
///
/// One thread writes. Another one compresses and deletes renamed files, so that lines do not wait for it.
final class RotatingFile: Sendable {
    private struct Current {
        var descriptor: Int32
        var bytes: Int
        /// The time in the name of the last renamed file, in milliseconds since 1970.
        var renamed = 0
    }

    private static let stampLength = 23

    private let path: String
    /// The folder with a slash at the end, or empty for the working folder.
    private let folder: String
    /// The parts of the file name before and after the time.
    private let stem: String
    private let ending: String
    private let rules: LogRotation
    private let current: Mutex<Current>
    /// Locked by the thread that compresses and deletes, so that there is only one.
    private let cleaning = Mutex<Void>(())

    /// Opens the file at `path`, or creates it.
    init(_ path: String, _ rules: LogRotation) throws(LogOutputError) {
        self.path = path
        self.rules = rules
        let name = path.lastIndex(of: "/").map { path.index(after: $0) } ?? path.startIndex
        folder = String(path[..<name])
        let dot = path[name...].lastIndex(of: ".") ?? path.endIndex
        stem = path[..<dot] + "-"
        ending = String(path[dot...])
        guard let file = Self.open(path, rules.mode) else { throw LogOutputError(name: path, number: errno) }
        current = Mutex(file)
        clean()
    }

    /// Nil with errno set.
    private static func open(_ path: String, _ mode: UInt32) -> Current? {
        let descriptor = unsafe Glibc.open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, mode)
        if descriptor < 0 { return nil }
        if mode & 0o077 == 0 { makePrivate(descriptor) }
        leaveToOwner(path)
        return Current(descriptor: descriptor, bytes: max(0, Int(lseek(descriptor, 0, SEEK_END))))
    }

    /// Takes the permissions of others from a file that was there before. Devices and pipes keep theirs, and
    /// so does a file that the system does not let us change: one of another user, or an append-only one.
    private static func makePrivate(_ descriptor: Int32) {
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return }
        _ = fchmod(descriptor, status.st_mode & 0o700)
    }

    /// The descriptor for a line of `count` bytes.
    func descriptor(forBytes count: Int) -> Int32 {
        current.withLock { current in
            if current.bytes > 0, current.bytes + count > rules.bytesMax { setAside(&current) }
            current.bytes += count
            return current.descriptor
        }
    }

    /// Renames the file and opens a new one. If that fails, the present file stays in use.
    private func setAside(_ current: inout Current) {
        current.bytes = 0  // a new try after as many bytes again
        // No name is used twice, for the earlier file may have been compressed or deleted meanwhile.
        var time = LogTime.now()
        var renamed = max(time.milliseconds - 1, current.renamed)
        var name: String
        repeat {
            renamed += 1
            time.milliseconds = renamed
            name = stem + stamp(time) + ending
        } while unsafe access(name, F_OK) == 0
        guard unsafe rename(path, name) == 0, let file = Self.open(path, rules.mode) else { return }
        close(current.descriptor)
        current = file
        current.renamed = renamed
        clean()
    }

    /// `2026-11-22T09-05-54.312`
    private func stamp(_ time: LogTime) -> String {
        var time = time
        if !rules.usesLocalTime { time.offset = 0 }
        return String(time.text.prefix(Self.stampLength).map { $0 == ":" ? "-" : $0 })
    }

    // Files set aside.

    private func clean() {
        if rules.daysMax == 0, rules.filesMax == 0, !rules.compresses { return }
        // If no thread can be started, the next rotation tries again.
        _ = DetachedThread.run { [self] in cleanUp() }
    }

    /// Compresses and deletes renamed files by the rules.
    func cleanUp() {
        cleaning.withLock { _ in
            var names = filesSetAside()
            for name in names.removeOutdated(rules, oldest: oldestStamp, stamp: stamp(of:)) {
                _ = unsafe unlink(name)
            }
            if rules.compresses {
                for name in names where !name.hasSuffix(".gz") { Self.compress(name, rules.mode) }
            }
        }
    }

    private var oldestStamp: String {
        var time = LogTime.now()
        time.milliseconds = max(0, time.milliseconds - rules.daysMax * 86_400_000)
        return stamp(time)
    }

    /// The renamed files, the oldest first.
    private func filesSetAside() -> [String] {
        guard let stream = unsafe opendir(folder.isEmpty ? "." : folder) else { return [] }
        defer { unsafe closedir(stream) }
        var names: [String] = []
        while let entry = unsafe readdir(stream) {
            // d_name is a zero-terminated array inside the entry, valid until the next readdir.
            let name = unsafe withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
                unsafe String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            if stamp(of: folder + name) != nil { names.append(folder + name) }
        }
        return names.sorted()
    }

    /// The time in the name of a renamed file, or nil for other files.
    private func stamp(of name: String) -> String? {
        guard name.hasPrefix(stem) else { return nil }
        let rest = name.dropFirst(stem.count)
        let behind = rest.dropFirst(Self.stampLength)
        guard behind == ending || behind == ending + ".gz" else { return nil }
        let stamp = String(rest.prefix(Self.stampLength))
        return stamp.utf8.allSatisfy { 0x30...0x39 ~= $0 || "-.T".utf8.contains($0) } ? stamp : nil
    }

    /// Replaces a file by its compressed copy. If the copy cannot be written, the file stays.
    private static func compress(_ name: String, _ mode: UInt32) {
        let source = unsafe Glibc.open(name, O_RDONLY | O_CLOEXEC)
        if source < 0 { return }
        defer { close(source) }
        let copy = name + ".gz"
        let target = unsafe Glibc.open(copy, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)
        if target < 0 { return }
        guard let stream = unsafe gzdopen(target, "wb") else {
            close(target)
            return
        }
        var buffer = [UInt8](repeating: 0, count: 64 * 1024)
        var count = 0
        repeat {
            count = unsafe read(source, &buffer, buffer.count)
            if count > 0, unsafe gzwrite(stream, buffer, UInt32(count)) == 0 { count = -1 }
        } while count > 0
        let result = unsafe gzclose(stream)
        _ = unsafe unlink(count == 0 && result == Z_OK ? name : copy)
    }
}

extension [String] {
    /// Removes the names of files that are to be deleted from a list that begins with the oldest, and returns
    /// them.
    fileprivate mutating func removeOutdated(
        _ rules: LogRotation, oldest: String, stamp: (String) -> String?
    ) -> [String] {
        var outdated: [String] = []
        if rules.filesMax > 0, count > rules.filesMax {
            outdated += prefix(count - rules.filesMax)
            removeFirst(count - rules.filesMax)
        }
        if rules.daysMax > 0 {
            outdated += filter { stamp($0).map { $0 < oldest } ?? false }
            removeAll { outdated.contains($0) }
        }
        return outdated
    }
}
