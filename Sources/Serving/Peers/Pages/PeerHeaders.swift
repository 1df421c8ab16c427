import HTTP
import Raft
import Store
import Wire

/// The headers between members (docs/protocol/peers.md) and the checks made on them.
///
/// Names are spelled as Go's server and client really write them; they compare without case.
enum PeerHeaders {
    static let from = "X-Server-From"
    static let version = "X-Server-Version"
    /// The version of the program, where `version` is that of the cluster. Neither etcd nor the releases of
    /// this server that were 3.5 have this header.
    static let programVersion = "X-Program-Version"
    static let minimumVersion = "X-Min-Cluster-Version"
    static let cluster = "X-Etcd-Cluster-Id"
    static let lineageMismatch = "cluster history mismatch"
    static let urls = "X-Peerurls"
    static let to = "X-Raft-To"
    /// The format of the snapshot behind the message. etcd does not have this header; its members send a
    /// bbolt file.
    static let snapshotFormat = "X-Snapshot-Format"
    static let ownSnapshotFormat = "swift-etcd.snap"
    /// In the answer to `programPath`: the member takes `.snap` files of version 3.
    static let snapshotParts = "X-Snapshot-Parts"
    /// Says that the member appends a proposal that names a term in that term or never. etcd does not have
    /// this header.
    static let respectsTerms = WebHeader("X-Proposal-Terms", "respected")
    /// A page that etcd does not have.
    static let programPath = "/raft/program"

    /// The form of snapshot for the member that gave this answer to `programPath`; nil if it is no member of
    /// the cluster. Earlier releases of this server answer 404 as etcd does, but etcd does not name its
    /// cluster there.
    static func snapshotForm(by answer: WebResponse, _ identity: PeerIdentity) -> SnapshotForm? {
        guard let named = answer.headers.first(where: { $0.isNamed(cluster) }) else {
            return answer.status == 404 ? .etcd : nil
        }
        return [200, 404].contains(answer.status) && named.value == String(identity.cluster, radix: 16)
            ? .own(takesParts: answer.headers.contains { $0.isNamed(snapshotParts) }) : nil
    }

    /// What the sender of a request runs. Go's HTTP client names itself, and no release of this server does.
    static func program(_ request: WebRequest) -> PeerProgram {
        PeerProgram(
            isEtcd: request.header("User-Agent")?.hasPrefix("Go-http-client") ?? false,
            version: ClusterVersion(request.header(programVersion) ?? request.header(version) ?? "")
                ?? Compatibility.provisionalVersion)
    }

    /// What every /raft request says about its sender.
    static func ofRequest(_ identity: PeerIdentity) -> [WebHeader] {
        [
            WebHeader(from, identity.member.hex), WebHeader(version, identity.toldVersion()),
            WebHeader(programVersion, identity.version), WebHeader(minimumVersion, identity.minimumVersion),
            WebHeader(cluster, String(identity.cluster, radix: 16)),
            WebHeader(urls, identity.peerURLs.joined(separator: ",")), respectsTerms,
        ] + ofLineage(identity)
    }

    static func ofLineage(_ identity: PeerIdentity) -> [WebHeader] {
        identity.history()?.headers.map { WebHeader($0.name, $0.value) } ?? []
    }

    /// The member that sent a request, when it says so.
    static func sender(_ request: WebRequest) -> MemberID? {
        request.header(from).flatMap { MemberID(hex: $0) }
    }

    /// The version of the etcd that wrote the head of a request or of a stream; nil for this server.
    static func etcdVersion(_ headers: [WebHeader]) -> ClusterVersion? {
        if headers.contains(where: { $0.isNamed(respectsTerms.name) }) { return nil }
        let told = headers.first { $0.isNamed(version) }.flatMap { ClusterVersion($0.value) }
        return told ?? Compatibility.provisionalVersion
    }

    /// Where the sender can be reached, when it says so.
    static func senderURLs(_ request: WebRequest) -> [String] {
        (request.header(urls) ?? "").split(separator: ",").map(String.init)
    }

    /// The checks common to all /raft requests, in etcd's order; nil when they pass.
    static func refusal(_ request: WebRequest, method: String, _ identity: PeerIdentity) -> WebResponse? {
        guard request.method == method else {
            var refusal = text(405, "Method Not Allowed", identity)
            refusal.headers.append(WebHeader("Allow", method))
            return refusal
        }
        let theirs = PeerVersion(request.header(version) ?? "")
        let theirMinimum = PeerVersion(request.header(minimumVersion) ?? "")
        guard theirs >= PeerVersion(identity.minimumVersion), theirMinimum <= PeerVersion(identity.version)
        else { return text(412, "incompatible version", identity) }
        guard request.header(cluster) == String(identity.cluster, radix: 16) else {
            return text(412, "cluster ID mismatch", identity)
        }
        if let told = History(header: { request.header($0) }), identity.history()?.contradicts(told) == true {
            return text(412, lineageMismatch, identity)
        }
        return nil
    }

    /// An error as Go's http.Error writes it, under the cluster's id.
    static func text(_ status: Int, _ body: String, _ identity: PeerIdentity) -> WebResponse {
        WebResponse(
            status: status,
            headers: [
                WebHeader("Content-Type", "text/plain; charset=utf-8"),
                WebHeader("X-Content-Type-Options", "nosniff"),
                WebHeader(cluster, String(identity.cluster, radix: 16)),
            ], body: Array((body + "\n").utf8))
    }

    /// An error as etcd's HTTPError writes it.
    static func json(_ status: Int, _ message: String, _ identity: PeerIdentity) -> WebResponse {
        WebResponse(
            status: status,
            headers: [
                WebHeader("Content-Type", "application/json"),
                WebHeader(cluster, String(identity.cluster, radix: 16)),
            ], body: JSONWriter.object { $0.text("message", message) }.bytes)
    }
}

/// Major and minor of a version; what cannot be read, or is not there, counts as 2.0.
struct PeerVersion: Comparable {
    let major: Int
    let minor: Int

    init(_ text: String) {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count >= 2, let major = Int(parts[0]), let minor = Int(parts[1]) else {
            (major, minor) = (2, 0)
            return
        }
        (self.major, self.minor) = (major, minor)
    }

    static func < (left: PeerVersion, right: PeerVersion) -> Bool {
        (left.major, left.minor) < (right.major, right.minor)
    }
}
