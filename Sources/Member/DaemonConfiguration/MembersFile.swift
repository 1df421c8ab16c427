import GoFlags
import Glibc

extension InitialCluster {
    /// Reads --members-file, which has the form of --initial-cluster. Line ends count as commas, and lines
    /// that begin with `#` are comments.
    package init(
        file path: String, read: (String) throws(StartInputs.FileError) -> String = StartInputs.systemFile
    ) throws(Problem) {
        func problem(_ text: String) -> Problem { Problem(description: "--members-file \(path): \(text)") }
        let content: String
        do throws(StartInputs.FileError) { content = try read(path) } catch {
            // The text is copied before any other call of this thread can reuse its buffer.
            throw problem(unsafe String(cString: strerror(error.number)))
        }
        let lines = content.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
            .map { GoValue.trimmed(String($0)) }.map { $0.hasPrefix("#") ? "" : $0 }
        var urls: Set<ListenURL> = []
        for (number, line) in zip(1..., lines) {
            let listed: InitialCluster
            do throws(Problem) { listed = try Self.parse(line) } catch {
                throw problem("line \(number): \(Self.slip(in: line) ?? error.description)")
            }
            for url in listed.members.flatMap(\.peerURLs) where !urls.insert(url).inserted {
                throw problem("line \(number): it names a URL twice: \(url)")
            }
        }
        if urls.isEmpty { throw problem("it names no member") }
        self = try Self.parse(lines.joined(separator: ","))
    }

    /// The usual reasons for which a line cannot be read, each with its remedy.
    private static func slip(in line: String) -> String? {
        if line.contains("#") { return "a comment follows the member; give it a line of its own" }
        if line.contains(where: "\"'“”„‘’".contains) { return "it has quotes; write NAME=URL without them" }
        let isIncomplete = line.split(separator: ",").contains { $0.split(separator: "=").count < 2 }
        return isIncomplete ? "a name or a URL is missing; write NAME=URL" : nil
    }
}

extension CollectedSettings {
    /// Checks the flags that belong to --initial-cluster-state=auto, and reads --members-file.
    mutating func resolveAutomatic(_ inputs: StartInputs) throws(ConfigurationFailure) {
        let (cluster, archive) = (settings.configuration.cluster, settings.configuration.archive)
        if archive.restoreSource.isEmpty, !archive.restoreTarget.isEmpty {
            throw .invalid("--restore-to needs --restore-from")
        }
        if archive.guardsCopy, archive.directory.isEmpty || cluster.initialState != .auto {
            throw .invalid("--guard-archive-copy needs --archive-dir and --initial-cluster-state=auto")
        }
        guard cluster.initialState == .auto else {
            if cluster.membersFile.isEmpty, archive.restoreSource.isEmpty { return }
            throw .invalid("--members-file and --restore-from need --initial-cluster-state=auto")
        }
        guard cluster.discovery.srvDomain.isEmpty, cluster.discovery.endpoints.isEmpty else {
            throw .invalid(
                "--initial-cluster-state=auto must know all members: give --initial-cluster or "
                    + "--members-file in place of discovery")
        }
        if cluster.membersFile.isEmpty { return }
        // The file wins over --initial-cluster, which the systemd unit always passes.
        do throws(InitialCluster.Problem) {
            let listed = try InitialCluster(file: cluster.membersFile, read: inputs.readFile)
            settings.configuration.cluster.initialCluster = listed.text
        } catch {
            throw .invalid(error.description)
        }
    }
}
