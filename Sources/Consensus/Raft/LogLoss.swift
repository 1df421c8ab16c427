/// Proof that this member acknowledged entries which its log does not hold: its disk was emptied, or its data
/// directory is an older copy. From then on it takes no part, and its driver ends it or starts it
/// again with `Amnesia`.
///
/// Only a heartbeat proves it: its commit index is at most what this member acknowledged to that very leader.
/// An append proves nothing, as it may run ahead of any log.
///
/// Going on would be unsafe, although the leader could send it everything again:
///
/// 1. Of A, B and C, A (leading) and B have entry 7: it is committed, and its client was answered.
/// 2. B forgets its log. A is lost.
/// 3. C, which never had entry 7, asks B for its vote and gets it: entry 7 is gone.
///
/// B must not vote again in a term in which it has voted, either. Nobody can tell it how it voted.
///
/// If the leader has changed since the loss, nothing proves it, because the member has acknowledged nothing
/// to the new one. Once the new leader has sent its log, the member again has every committed entry that it
/// acknowledged. Until then only the questions that it asks the others at its start keep it from voting.
package struct LogLoss: Equatable, Sendable {
    /// The leader to which the entries were acknowledged.
    package var leader: MemberID
    /// The member has acknowledged the entries up to this index at least.
    package var acknowledged: LogIndex
    /// The last entry that the log has.
    package var last: LogIndex
    /// Set if the proof is of another kind: at this index, which is committed here, the leader has another
    /// entry. The files of the two are then of different histories.
    package var contradicted: LogIndex?
}
