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
        let lines = content.split(whereSeparator: \.isNewline).map { GoValue.trimmed(String($0)) }
        do throws(Problem) {
            self = try Self.parse(lines.filter { !$0.hasPrefix("#") }.joined(separator: ","))
        } catch {
            throw problem(error.description)
        }
        let urls = members.flatMap(\.peerURLs)
        if urls.isEmpty { throw problem("it names no member") }
        if Set(urls).count != urls.count { throw problem("it names a URL twice") }
    }
}

extension CollectedSettings {
    /// Checks the flags that belong to --initial-cluster-state=auto, and reads --members-file.
    mutating func resolveAutomatic(_ inputs: StartInputs) throws(ConfigurationFailure) {
        let (cluster, archive) = (settings.configuration.cluster, settings.configuration.archive)
        if archive.restoreSource.isEmpty, !archive.restoreTarget.isEmpty {
            throw .invalid("--restore-to needs --restore-from")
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
