import HTTP
import Peers
import Raft
import Store

/// Finds out whether a promotion that came without a token was sent by a member, which has checked its
/// client. Belongs to the peers thread.
///
/// Anybody can reach a peer port, but only a member answers at its own. So the leader asks back:
///
///     GET /members/change?promote=<id>  -> 200 if a client of that member waits for this promotion, else 403
///
/// A member of an earlier version passes no tokens on and answers 405. As long as there is one, promotions
/// are accepted without a token, as they would be if it were the leader.
struct PromotionVouchers {
    let membership: Membership
    let client: PeerClient
    let requests: LeaderClient

    private static let parameter = "promote="
    private static let timeout: Duration = .seconds(1)

    /// Calls `done` once, with true as soon as a member vouches for the promotion.
    func ask(about learner: MemberID, _ done: @escaping (Bool) -> Void) {
        let urls = membership.members.filter { $0.isStarted && $0.id != membership.localID }
            .flatMap(\.peerURLs)
        if urls.isEmpty { return done(false) }
        let path = "\(LeaderWire.changePath)?\(Self.parameter)\(learner.rawValue)"
        var open = urls.count
        for url in urls {
            client.request("GET", url: url, path: path, timeout: Self.timeout) { result in
                if open == 0 { return }
                let status = try? result.get().status
                let vouches = status == 200 || status == 405
                open = vouches ? 0 : open - 1
                if open == 0 { done(vouches) }
            }
        }
    }

    /// This member's answer to that question. Nil for any other request.
    func answer(_ request: WebRequest) -> WebResponse? {
        guard request.method == "GET", request.query.hasPrefix(Self.parameter),
            let learner = UInt64(request.query.dropFirst(Self.parameter.count))
        else { return nil }
        return requests.awaitsPromotion(of: MemberID(learner)) ? .text(200, "yes") : .text(403, "no")
    }
}
