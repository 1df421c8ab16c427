import HTTP
import Raft
import Store
import Telemetry

/// The other members, and the servers that have sent requests before they became members.
final class PeerTable {
    private let context: PeerContext
    private var peers: [MemberID: Peer] = [:]
    /// The last ones that have left, the oldest first. Their metrics are still shown.
    private var departed: [MemberID] = []

    /// The largest number of such servers that are remembered; then another is dropped. (etcd remembers all.)
    private static let strangersMax = 64
    private static let departedMax = 8

    init(_ context: PeerContext) { self.context = context }

    subscript(_ id: MemberID) -> Peer? { peers[id] }

    /// Every peer; in no order.
    var all: some Collection<Peer> { peers.values }

    /// Opens and closes connections, and changes their URLs, so that the members are these. Returns those
    /// that are no members any more.
    func reconcile(_ addresses: [PeerAddress]) -> [MemberID] {
        var wanted: [MemberID: PeerAddress] = [:]
        for address in addresses where address.id != context.identity.member { wanted[address.id] = address }
        let gone = peers.values.filter { wanted[$0.id] == nil && ($0.isMember || isRemoved($0.id)) }
        gone.forEach(drop)
        for address in addresses where address.id != context.identity.member {
            let peer = peers[address.id] ?? Peer(address, context)
            peers[address.id] = peer
            peer.move(to: address.urls)
            peer.open()
        }
        return gone.map(\.id)
    }

    /// Remembers the sender of a request that names its URLs, and returns its id.
    @discardableResult
    func learn(_ request: WebRequest) -> MemberID? {
        guard let sender = PeerHeaders.sender(request) else { return nil }
        learn(sender, PeerHeaders.senderURLs(request))
        return sender
    }

    func learn(_ id: MemberID, _ urls: [String]) {
        guard peers[id] == nil, id != context.identity.member, id.rawValue != 0, !urls.isEmpty,
            !isRemoved(id)
        else { return }
        let strangers = peers.values.filter { !$0.isMember }
        if strangers.count >= Self.strangersMax { drop(strangers[0]) }
        peers[id] = Peer(PeerAddress(id: id, urls: urls), context)
    }

    private func drop(_ peer: Peer) {
        peer.close()
        peers[peer.id] = nil
        departed.append(peer.id)
        guard departed.count > Self.departedMax else { return }
        let oldest = departed.removeFirst()
        if peers[oldest] == nil { context.network.forget(member: oldest.hex) }
    }

    func close() {
        for peer in peers.values { peer.close() }
        peers = [:]
    }

    private func isRemoved(_ id: MemberID) -> Bool { context.removed.contains(id) }
}
