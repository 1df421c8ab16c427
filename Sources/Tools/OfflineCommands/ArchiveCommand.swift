import Archive
import ArgumentParser
import Glibc
import Journal
import MemberCore
import Terminal
import Wire

/// Keeps a copy of an archive in another store, and gets it back (docs/operating/offsite.md).
struct ArchiveCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "archive", abstract: "Copies an archive to another store and back, with rclone.",
        subcommands: [Copy.self, Fetch.self, Install.self])

    struct Copy: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Brings the copy of an archive up to date. Folders that only the copy has stay.")

        @Option(help: "Copy again after this pause (30s, 5m), also after a failure, until a signal comes.")
        var every: String?
        @Argument(help: "The folder of --archive-dir.")
        var archive: String
        @Argument(help: "Where the copy is, as rclone names it: REMOTE:PATH.")
        var remote: String

        private var pauseMilliseconds: Int32? {
            every.flatMap { GoDuration.nanoseconds($0) }.map { Int32(clamping: $0 / 1_000_000) }
        }

        func validate() throws {
            try Rclone.validate(archive, remote)
            if let every, !(1000...86_400_000).contains(pauseMilliseconds ?? 0) {
                throw ValidationError("--every \(every): give a duration from 1s to 24h")
            }
        }

        func run() throws {
            guard let pauseMilliseconds else { return try copy() }
            // The first process of a container gets no signal for which it has no handler.
            signal(SIGTERM) { _ in _exit(0) }
            while true {
                do { try copy() } catch { report("Error: \(error)") }
                poll(nil, 0, pauseMilliseconds)
            }
        }

        private func copy() throws {
            let (root, began) = (Rclone.local(archive), time(nil))
            let stamp = CopyStamp(archive: root)
            if stamp.seconds == nil { try stamp.set(seconds: CopyStamp.never) }
            guard let runs = Catalog(root)?.copies, !runs.isEmpty else {
                throw Failure("\(archive) has no archive with a base yet")
            }
            let prefix = remote.hasSuffix(":") || remote.hasSuffix("/") ? remote : remote + "/"
            // A run that cannot be copied must not keep the later ones back.
            let results = runs.map { run in
                Result { try copy(run, to: prefix + run.folder.dropFirst(root.count + 1)) }
            }
            for result in results { try result.get() }
            try stamp.set(seconds: began)
        }

        /// Files go one at a time in the order of the log, so that an interrupted copy has no hole. rclone
        /// deletes last, and only if every file has arrived.
        private func copy(_ run: RunCopy, to target: String) throws(Failure) {
            let command = run.isWhole ? ["sync", "--delete-after", "--delete-excluded"] : ["copy"]
            let flags = ["--ignore-existing", "--check-first", "--order-by=name", "--transfers=1"]
            let filters = run.needless.map { "--exclude=/\($0)" }
            try Rclone.run(command + flags + filters, from: run.folder, to: target)
        }
    }

    struct Fetch: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Fetches the copy of an archive into a folder, for a restore.")

        @Option(help: ArgumentHelp("Do nothing if this data directory has a log.", valueName: "data-dir"))
        var unlessDataIn: String?
        @Argument(help: "Where the copy is, as rclone names it: REMOTE:PATH.")
        var remote: String
        @Argument(help: "The folder to fetch it into.")
        var folder: String

        func validate() throws { try Rclone.validate(folder, remote) }

        func run() throws {
            if let root = unlessDataIn, try DurableLog.exists(in: DataDirectory(root: root, wal: "").wal) {
                return report("\(root) has data, so nothing is fetched")
            }
            umask(0o077)
            try Rclone.run(["copy", "--size-only"], from: remote, to: Rclone.local(folder))
            guard Catalog(folder) != nil else {
                throw Failure("the remote has no archive: check its path, and the password of an encryption")
            }
        }
    }

    /// The Helm chart runs the other two commands in rclone's image, and our own image has no `cp`.
    struct Install: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Copies this program into a folder, for a container that has rclone.")

        @Argument(help: "A folder that both containers have.")
        var folder: String

        func run() throws {
            let disk = SystemDisk()
            let source = try disk.open("/proc/self/exe", .read)
            defer { disk.close(source) }
            var program: [UInt8] = []
            try disk.read(source, at: 0, count: Int(disk.size(source)), into: &program)
            let target = try disk.open(folder + "/etcdutl", .create(permissions: 0o755))
            defer { disk.close(target) }
            // The array outlives the call.
            try unsafe disk.write(target, at: 0, program.span.bytes)
        }
    }
}

/// The program that talks to the store. It takes its settings from its own file and variables.
private enum Rclone {
    /// Refuses what an unset variable leaves, which rclone would take for the working directory.
    static func validate(_ folder: String, _ remote: String) throws {
        if folder.isEmpty || remote.isEmpty { throw ValidationError("the folder or the remote is empty") }
    }

    /// A path without slashes at its end, which rclone does not take for a remote even if it has a colon.
    static func local(_ path: String) -> String {
        (path.hasPrefix("/") ? "/" : "./") + path.split(separator: "/").joined(separator: "/")
    }

    static func run(_ command: [String], from source: String, to target: String) throws(Failure) {
        let words = ["rclone"] + command + ["--", source, target]
        let status = try ChildProcess(words.map { Array($0.utf8) }).wait()
        guard status == 0 else { throw Failure("rclone ended with status \(status)") }
    }
}
