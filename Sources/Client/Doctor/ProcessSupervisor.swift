import Glibc

/// What runs the members, and so which commands start one or show its log.
package enum ProcessSupervisor: String, Sendable {
    case systemd, docker, podman, kubernetes
    /// The members hold the state of Kubernetes itself, so `kubectl` fails together with them.
    case kubeadm

    private static let kubeadmCertificates = "/etc/kubernetes/pki/etcd"

    /// What the surroundings of this process suggest. A member tells it in its metrics.
    package static let local: ProcessSupervisor = {
        func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }
        if unsafe getenv("KUBERNETES_SERVICE_HOST") != nil || exists("/dev/termination-log") {
            return exists(kubeadmCertificates) ? .kubeadm : .kubernetes
        }
        if unsafe getenv("INVOCATION_ID") != nil { return .systemd }
        if exists("/etc/kubernetes/manifests/etcd.yaml") { return .kubeadm }
        if exists("/run/systemd/system") { return .systemd }
        if exists("/run/.containerenv") { return .podman }
        return exists("/.dockerenv") ? .docker : .systemd
    }()

    /// Starts members that are down. A kubelet does that by itself, so there it shows why they do not run.
    func start(_ names: String) -> String {
        switch self {
        case .systemd: command("systemctl start etcd", for: names)
        case .docker, .podman: command("\(self) start CONTAINER", for: names)
        case .kubernetes, .kubeadm: status(of: names)
        }
    }

    func status(of name: String) -> String {
        switch self {
        case .systemd: command("systemctl status etcd", for: name)
        case .docker, .podman: command("\(self) ps --all", for: name)
        case .kubernetes: command("kubectl describe pod POD", for: name)
        case .kubeadm: command("crictl ps --all --name etcd", for: name)
        }
    }

    /// Shows the last lines of a member's log, or the last that match a regular expression.
    func log(of name: String, matching pattern: String? = nil) -> String {
        let whole: String
        switch self {
        case .systemd:
            let selection = pattern.map { "--grep '\($0)' -n 20" } ?? "-n 50"
            return command("journalctl -u etcd \(selection)", for: name)
        case .docker, .podman: whole = "\(self) logs CONTAINER"
        case .kubernetes: whole = "kubectl logs POD"
        case .kubeadm: whole = "crictl logs $(crictl ps --latest --quiet --name etcd)"
        }
        let filter = pattern.map { "grep -E '\($0)' | tail -n 20" } ?? "tail -n 50"
        return command("\(whole) 2>&1 | \(filter)", for: name)
    }

    func raiseFileLimit(of name: String) -> String {
        switch self {
        case .systemd: command("systemctl edit etcd", for: name) + "; set LimitNOFILE=65536"
        case .docker, .podman: status(of: name) + "; run it with --ulimit nofile=65536"
        case .kubernetes, .kubeadm: status(of: name) + "; raise the limit of the node's container runtime"
        }
    }

    func upgrade(_ name: String) -> String {
        self == .systemd
            ? command("systemctl stop etcd", for: name) + "; install this release and start it"
            : status(of: name) + "; give it the image of this release"
    }

    /// The flag that names the authority of the members' certificates.
    var authority: SuggestedCommand.Setting { ("cacert", file("ca.crt")) }

    /// The flags that name a certificate which the members accept.
    var identity: [SuggestedCommand.Setting] {
        [("cert", file("healthcheck-client.crt")), ("key", file("healthcheck-client.key"))]
    }

    private func file(_ name: String) -> String {
        self == .kubeadm ? "\(Self.kubeadmCertificates)/\(name)" : "FILE"
    }

    private func command(_ words: String, for names: String) -> String {
        "\(words)  # \(self == .kubernetes ? "for the pod" : "on the machine") of \(names)"
    }
}
