/// Lets a follower commit what it and the leader both have on disk, where the two are a quorum. A write at
/// that follower then takes one round trip instead of two.
///
/// After each sync the leader tells how far its log is durable (`Remarks.durable`). The follower makes the
/// decision that the leader would make on its acknowledgement, from the same evidence and in the same
/// configuration, so every later leader has the entry. The leader learns of the commit last, and so every
/// read has to see all that it has told.
///
/// Source: docs/protocol/raft.md.
extension Node {
    /// A follower with more bytes under way is told nothing, and gets the commit index as with etcd. Reads
    /// would wait for these bytes, which take two followers 50 ms over an uplink of 10 Mbit/s.
    static let tellableBytesMax = 32 << 10

    /// On a leader: no member can have shown a client an entry behind this one. It may not be committed yet.
    var readPoint: LogIndex { max(log.committed, leading.toldDurable) }

    /// Whether this member and that one are a quorum of the present configuration.
    func isQuorum(with member: MemberID) -> Bool {
        let own = settings.id
        return roster.tally({ $0.id == own || $0.id == member }) == .won
    }

    /// Has to be called when entries of the leader have become durable. A heartbeat carries the index,
    /// because the short frame of an append has no room for remarks.
    mutating func tellDurable() {
        guard log.persisted > readPoint, log.term(at: log.committed) == term,
            leading.pendingConfigurationIndex <= log.applied
        else { return }
        var told: LogIndex?
        for place in roster.progress.indices where commitsWithLeader(at: place) {
            let index = told ?? lastTellable
            guard index > log.committed, index > roster[place].toldDurable else { continue }
            (told, leading.toldDurable, roster[place].toldDurable) = (index, index, index)
            let payload = Message.Payload.heartbeat(
                commit: min(roster[place].match, log.committed), context: [])
            var message = Message(from: settings.id, to: roster[place].id, term: term, payload: payload)
            message.remarks = remarks(on: payload)
            message.remarks.durable = index
            outbox.stage(message, revealing: .ballot)
        }
    }

    /// Reads wait for what is told, so nothing is told to a follower that is unlikely to commit it soon.
    private func commitsWithLeader(at place: Int) -> Bool {
        roster[place].remarks.takesDurable && !roster[place].remarks.isDiskStalled
            && roster[place].state == .replicate && roster[place].next > log.persisted
            && roster[place].inflights.bytes <= Self.tellableBytesMax && isQuorum(with: roster[place].id)
    }

    /// The last durable entry before the first that only the leader may commit.
    private var lastTellable: LogIndex {
        let entries = log.entries(readPoint + 1, through: log.persisted)
        return entries.prefix(while: settings.isCommittedByFollowers).last?.index ?? readPoint
    }

    /// A member that heals may have forgotten its vote for a later leader.
    var takesDurable: Bool { healing == nil }

    /// Has to be called when a follower is told a durable index, and when entries have become durable here.
    mutating func commitWithLeader() {
        let index = min(receipt.leaderDurable, receipt.index, log.persisted)
        // What has arrived so far may end in an earlier term, and is then no proof (Raft §5.4.2).
        guard index > log.committed, log.term(at: index) == term, takesDurable else { return }
        log.commit(through: index)
    }
}
