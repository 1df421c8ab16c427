import Notation

/// Scheme and authority of a peer URL: `http://10.0.0.1:2380`, `https://[::1]:2380`; or a socket file:
/// `unix:///run/etcd/peer`, and `unix://localhost:2380` for the file `localhost:2380` of the working folder.
struct PeerURL: Hashable, Sendable {
    let isSecure: Bool
    /// A socket file's path, which has a slash, as `Connector` wants it.
    let host: String
    /// 0 for a socket file.
    let port: UInt16
    /// The host and the port for the Host header.
    let authority: String
    /// The host that the certificate must name.
    var serverName: String { port == 0 ? authority : host }

    /// Nil for anything but HTTP to a host with a port or to a socket file.
    init?(_ text: String) {
        var text = text
        while text.hasPrefix("http"), text.hasSuffix("/") { text.removeLast() }
        guard let url = ServerURL.dialled(text) else { return nil }
        let address = url.address
        isSecure = url.scheme.hasSuffix("s")
        if url.scheme.hasPrefix("unix"), !address.isEmpty {
            (host, port, authority) = (address.contains("/") ? address : "./" + address, 0, "localhost")
        } else if let number = url.port, number > 0, !url.host.isEmpty {
            (host, port, authority) = (url.host, number, ServerURL.escaped(address))
        } else {
            return nil
        }
    }
}

/// The URLs of one peer and the one that is used now.
struct URLPicker {
    private(set) var urls: [String]
    private var place = 0
    /// Whether the last probe of each URL was answered.
    private var probes: [String: Bool] = [:]

    init(_ urls: [String]) { self.urls = urls }

    /// Nil when there are none.
    var current: String? { urls.isEmpty ? nil : urls[place] }

    /// The URL for a new request. It differs from that of the streams if a firewall has let these stay.
    var preferred: String? {
        guard let current, isUnreachable(current) else { return current }
        return urls.first { probes[$0] == true }
    }

    /// Whether the way to that URL has failed, and not the peer, which answers at another.
    func isUnreachable(_ url: String) -> Bool { probes[url] == false && probes.values.contains(true) }

    mutating func noteProbe(of url: String, wasAnswered: Bool) {
        if urls.contains(url) { probes[url] = wasAnswered }
    }

    /// Takes the next URL after one that failed. Nothing changes if the failed one is no longer in use, so
    /// that two streams that fail together do not skip a URL.
    mutating func leave(_ url: String) {
        guard url == current else { return }
        place = (place + 1) % urls.count
        // Its last probe may have been answered before the failure.
        probes[url] = nil
    }

    /// Replaces the URLs. The one in use stays in use if it is among the new ones.
    mutating func change(to urls: [String]) {
        let used = current
        self.urls = urls
        probes = probes.filter { urls.contains($0.key) }
        place = urls.firstIndex { $0 == used } ?? 0
    }
}
