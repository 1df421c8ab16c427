import Archive
import ArgumentParser
import Glibc
import Journal
import Recovery
import Terminal
import Transfer

/// Keeps a copy of an archive in another store, and gets it back (docs/operating/offsite.md).
struct ArchiveCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "archive", abstract: "Copies an archive to another store and back, with rclone.",
        subcommands: [Copy.self, Fetch.self, Verify.self, Install.self])

    struct Copy: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Brings the copy of an archive up to date. Folders that only the copy has stay.")

        @Option(help: "Copy again after this pause (30s, 5m), also after a failure, until a signal comes.")
        var every: String?
        @Option(
            help: "How long the copy keeps history; 0: for ever. Default: ETCD_ARCHIVE_RETENTION or 168h.")
        var retention: String?
        @Argument(help: "The folder of --archive-dir.")
        var archive: String
        @Argument(help: "Where the copy is, as rclone names it: REMOTE:PATH.")
        var remote: String

        private var pauseMilliseconds: Int32? {
            every.flatMap { Age.microseconds($0) }.map { Int32(clamping: $0 / 1000) }
        }

        private var retentionText: String { retention ?? variable("ETCD_ARCHIVE_RETENTION") ?? "168h" }
        private var retentionMicroseconds: Int64 { Age.microseconds(retentionText) ?? -1 }

        func validate() throws {
            try refuseEmpty(archive, remote)
            if let every, !(1000...86_400_000).contains(pauseMilliseconds ?? 0) {
                throw ValidationError("--every \(every): give a duration from 1s to 24h")
            }
            if retentionMicroseconds < 0 {
                throw ValidationError(
                    "--retention \(retentionText): give a duration such as 36h or 30d, or 0")
            }
        }

        func run() throws {
            let round = CopyRound(
                root: Rclone.local(archive), store: Rclone(remote: remote),
                retention: retentionMicroseconds == 0 ? nil : .microseconds(retentionMicroseconds),
                // One round may fail, and the next may be slow.
                receiptSeconds: pauseMilliseconds.map { 3 * Int($0) / 1000 } ?? Receipt.unknownIntervalSeconds
            )
            try round.store.checkForMissingColon()
            guard let pauseMilliseconds else { return try run(round) }
            // For a service this signal is the usual end.
            signal(SIGTERM) { _ in _exit(0) }
            while true {
                do { try run(round) } catch { report("Error: \(error)") }
                // A member that asks need not wait for the next round.
                for left in stride(from: pauseMilliseconds, to: 0, by: -1000) {
                    poll(nil, 0, min(left, 1000))
                    if CopyInquiry(archive: round.root).state == .asked { break }
                }
            }
        }

        private func run(_ round: CopyRound) throws {
            let inquiry = CopyInquiry(archive: round.root)
            if let state = inquiry.state, state != .storeIsEmpty {
                let listing = try? round.store.list()
                try inquiry.set(
                    listing.map { $0.folders.isEmpty ? .storeIsEmpty : .storeHasArchive }
                        ?? .storeIsUnreadable)
            }
            try round.run()
        }
    }

    struct Fetch: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Fetches the copy of an archive into a folder, for a restore.")

        @Option(help: ArgumentHelp("Do nothing if this data directory has a WAL.", valueName: "data-dir"))
        var unlessDataIn: String?
        @Argument(help: "Where the copy is, as rclone names it: REMOTE:PATH.")
        var remote: String
        @Argument(help: "The folder to fetch it into.")
        var folder: String

        func validate() throws { try refuseEmpty(folder, remote) }

        func run() throws {
            if let root = unlessDataIn, try DurableLog.exists(in: DataDirectory(root: root, wal: "").wal) {
                return report("\(root) has data, so nothing is fetched")
            }
            _ = try FetchedCopy(from: Rclone(remote: remote), into: folder)
        }
    }

    struct Verify: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Proves that a copy restores: fetches it into TMPDIR, reads every file, and replays it."
        )

        @Argument(help: "Where the copy is, as rclone names it: REMOTE:PATH.")
        var remote: String

        func validate() throws { try refuseEmpty(remote) }

        func run() throws {
            let scratch = try TemporaryDirectory(in: TemporaryDirectory.defaultParent)
            defer { withExtendedLifetime(scratch) {} }
            let store = Rclone(remote: remote)
            do {
                let fetched = try FetchedCopy(from: store, into: scratch.path)
                fetched.catalog.verify()
                let faults = fetched.catalog.damage.map { "\n  \($0)" }.joined()
                let route = try fetched.catalog.route(to: .newest)
                _ = try WorkingState.replay(route, to: .newest, scratch: scratch.path) { _ in }
                let result = "\(remote) restores revision \(route.last.revision), as of \(route.last.time)"
                guard faults.isEmpty else { throw Failure(result + ", but not every earlier one:" + faults) }
                Output.standard().line(result)
            } catch {
                // The fetched files are gone with this command, so they are named as the store names them.
                throw Failure("\(error)".replacing(scratch.path + "/", with: store.folderPrefix))
            }
        }
    }

    /// The Helm chart runs `copy` and `fetch` in rclone's image, and our own image has no `cp`.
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

/// Refuses what an unset variable leaves, which rclone would take for the working directory.
private func refuseEmpty(_ paths: String...) throws {
    if paths.contains("") { throw ValidationError("the folder or the remote is empty") }
}

/// The value of a variable of the environment, unless it is empty.
private func variable(_ name: String) -> String? {
    // The value is copied at once.
    unsafe getenv(name).map { unsafe String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 }
}
