import HTTP
import Journal
import MemberCore
import Net
import Peers
import Raft
import Services
import Store
import Synchronization
import Wire

/// Asks every member for its version while this member leads and `VersionSteering` needs to know them.
final class ClusterVersionPoll {
    private let membership: Membership
    private let status: MemberStatus
    private let client: PeerClient
    private let decided: (VersionSteering.Poll) -> Void
    private var due: MonotonicTime?
    private var round = 0
    private var missing = 0
    private var told: [ClusterVersion] = []
    private var hasFailed = false

    private static let interval: Duration = .milliseconds(500)
    private static let timeout: Duration = .seconds(2)

    init(
        membership: Membership, status: MemberStatus, client: PeerClient,
        decided: @escaping (VersionSteering.Poll) -> Void
    ) {
        self.membership = membership
        self.status = status
        self.client = client
        self.decided = decided
    }

    func tick(now: MonotonicTime) {
        guard status.engineStatus.leader == membership.localID, VersionSteering.needsPoll(membership) else {
            // Neither the last result nor answers that are on their way say anything about a later time.
            (due, round) = (nil, round + 1)
            return decided(.unasked)
        }
        if let due, now < due || missing > 0 { return }
        due = now + Self.interval
        ask()
    }

    private func ask() {
        let others = membership.members.filter { $0.id != membership.localID }
        round += 1
        missing = others.count
        hasFailed = false
        told = [membership.servedVersion]
        if others.isEmpty { return decide() }
        for other in others { ask(other.peerURLs[...], round: round) }
    }

    /// Tries the URLs of one member in turn.
    private func ask(_ urls: ArraySlice<String>, round: Int) {
        guard let url = urls.first else {
            hasFailed = true
            return finishOne()
        }
        client.request("GET", url: url, path: "/version", headers: [], body: [], timeout: Self.timeout) {
            [weak self] result in
            guard let self, self.round == round else { return }
            guard case .success(let response) = result, response.status == 200,
                let value = JSONValue(parsing: response.body),
                let version = value["etcdserver"]?.text.flatMap({ ClusterVersion($0) })
            else { return ask(urls.dropFirst(), round: round) }
            told.append(version.withoutPatch)
            finishOne()
        }
    }

    private func finishOne() {
        missing -= 1
        if missing == 0 { decide() }
    }

    private func decide() {
        guard !hasFailed, let lowest = told.min(), let highest = told.max() else {
            return decided(.incomplete)
        }
        decided(.told(lowest...highest))
    }
}
