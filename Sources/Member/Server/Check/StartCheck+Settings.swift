import DaemonConfiguration
import Glibc
import Journal
import Net
import Recovery
import Store
import Supervision

// The files, addresses and names that the flags refer to.
extension StartCheck {
    /// Checks the settings that a start uses only after it has opened the data directory, and the log files.
    mutating func checkFiles() {
        let security = configuration.security
        do throws(BootError) {
            _ = try TokenOption(security.authToken).makeProvider(simpleTTL: security.authTokenTTL)
            _ = try RootPassword(security)
            _ = try BootstrapRestore(configuration.archive)
            _ = try Daemon.connectionBudget()
        } catch {
            flags.add(.problem, "\(error)")
        }
        for (flag, path) in logFiles {
            guard let reason = obstacle(toWriting: path) else { continue }
            flags.add(.problem, "--\(flag): \(reason). Make its folder, and let this user write there")
        }
        // A start goes on without its archive.
        let archive = configuration.archive.directory
        if !archive.isEmpty, let reason = obstacle(toWriting: archive) {
            flags.add(.warning, "--archive-dir: \(reason). Make the folder, and let this user write there")
        }
    }

    /// The logs that are files, each with its flag.
    var logFiles: [(String, String)] {
        let streams = ["", "default", "stderr", "stdout", "systemd/journal"]
        let logs =
            configuration.logs.outputs.map { ("log-outputs", $0) } + [("audit-log", configuration.logs.audit)]
        return logs.filter { !streams.contains($0.1) }
    }

    /// The reason why a file can neither be written nor be created, or nil if it can.
    private func obstacle(toWriting path: String) -> String? {
        if unsafe access(path, W_OK) == 0 { return nil }
        let folder = parent(of: path)
        if errno == ENOENT, unsafe access(folder, W_OK | X_OK) == 0 { return nil }
        let reason = errno
        // A start makes the data directory before it opens the audit log.
        if reason == ENOENT, folder == directory.root, path == configuration.logs.audit { return nil }
        return "cannot write \(path): \(text(of: reason))"
    }

    /// Checks that the addresses to listen on are this machine's. The ports may be in use by the etcd that is
    /// to be replaced, so any free port is bound in their place.
    mutating func checkListeners() {
        let listeners = configuration.listeners
        let lists = [
            ("listen-peer-urls", listeners.peerURLs), ("listen-client-urls", listeners.clientURLs),
            ("listen-client-http-urls", listeners.clientHTTPURLs),
            ("listen-metrics-urls", listeners.metricsURLs),
        ]
        for (flag, urls) in lists {
            for url in urls where !url.scheme.isSocketFile {
                do throws(NetError) { _ = try ListeningSocket(.tcp(host: url.systemHost, port: 0)) } catch {
                    addresses.add(.problem, "--\(flag): \(url): \(error). \(Sockets.addressAdvice)")
                }
            }
        }
    }

    mutating func checkNames(_ cluster: Cluster) {
        func isUnknown(_ url: ListenURL) -> Bool {
            !url.scheme.isSocketFile && !url.host.isEmpty && HostNames.resolve(url.systemHost).isEmpty
        }
        for url in cluster.ownURLs + cluster.others.flatMap(\.parsedPeerURLs) where isUnknown(url) {
            addresses.add(
                .problem, "the host of the peer URL \(url) is not known. Add it to the DNS or to /etc/hosts")
        }
        for url in configuration.cluster.advertiseClientURLs where isUnknown(url) {
            addresses.add(
                .warning, "--advertise-client-urls: the host of \(url) is not known on this machine")
        }
    }
}

extension ClusterMember {
    var parsedPeerURLs: [ListenURL] { peerURLs.compactMap { try? ListenURL($0) } }
}
