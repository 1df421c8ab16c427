import Glibc
import Net
import Raft
import Testing

@testable import Peers

@Suite struct `A paused member` {
    /// The proposal comes before the overdue check of the streams, or after it.
    @Test(arguments: [1, 200])
    func `after a pause no proposal goes into a stream that was closed`(milliseconds: Int) throws {
        let village = try Village()
        let leader = try village.settle(1) { $0.readTimeout = .seconds(600) }
        let paused = try village.settle(2) { $0.readTimeout = .milliseconds(300) }
        village.introduce()
        try #require(village.runUntilConnected())
        let proposal = Message(from: paused.id, to: leader.id, term: Term(0), payload: .proposal([[1]]))
        village.loop.schedule(after: .zero) {
            usleep(300_000)
            village.loop.schedule(after: .milliseconds(milliseconds)) {
                // The leader closes its streams to dial the new URL.
                let moved = PeerAddress(id: paused.id, urls: ["http://localhost:\(paused.socket.port)"])
                leader.transport.setPeers([leader.address, moved], removed: [])
                paused.transport.send([proposal])
            }
        }
        #expect(village.run { leader.messages == [proposal] })
    }
}
