import Net

/// The times and limits of a transport, and what happens at each.
package struct PeerSettings: Sendable {
    /// A stream from which nothing came for this time is closed and dialled again (raft-read-timeout).
    /// A third of it lies between two heartbeats of a link.
    package var readTimeout: Duration = .seconds(5)
    /// What is added to that for a stream that is up, unless the peer has another URL to try. A follower
    /// forwards writes for two election timeouts after a cut, and they wait for 5 s and two more. TCP
    /// delivers them if the cut ends by then, but only while the stream is open.
    package var proposalGrace: Duration
    /// After a pause of `readTimeout` or more, proposals wait for this time: two of the longest round trips.
    package var holdAfterPause: Duration
    /// A stream whose other side takes no byte for this time is closed (raft-write-timeout).
    package var writeTimeout: Duration = .seconds(5)
    /// The local address of dialled connections; nil: the system chooses it.
    package var localAddress: SocketAddress?
    /// The time limit for opening a connection: 1 s and an election timeout.
    package var dialTimeout: Duration
    /// The time limit for a page, for a message of the pipeline, and for the answer to a complete snapshot.
    package var answerTimeout: Duration = .seconds(5)
    /// What is added to the time limit of every request, for members that are far apart.
    package var latencyAllowance = Duration.zero
    /// The pause before a lost stream is dialled again, at the next URL of the peer.
    package var redialPause: Duration = .milliseconds(100)
    /// That pause grows to this while the peer's host takes connections and the peer does not answer them.
    package var redialPauseMax: Duration = .seconds(5)
    /// How often every URL of a peer is asked `/raft/probing`.
    package var probeInterval: Duration = .seconds(4)
    /// Messages waiting for one stream; more are dropped and the peer reported unreachable.
    package var streamMessagesMax = 4096
    /// Bytes of the entries waiting for one stream (shared with the log, not copies); beyond it as above.
    package var streamBytesMax = 256 << 20
    /// Messages waiting for the pipeline of one peer, and how many it posts at once; more are dropped.
    /// Proposals have the limits of a stream.
    package var pipelineMessagesMax = 64
    package var pipelineConnectionsMax = 4
    /// One message on the wire (etcd takes 512 MiB); a larger one ends its stream.
    package var messageBytesMax = 512 << 20
    /// The message in front of a snapshot; a larger one is refused.
    package var envelopeBytesMax = 64 << 20
    /// Snapshots that are being sent; one more counts as failed at once.
    package var snapshotSendsMax = 16
    /// Snapshots being received; one more is refused with 503.
    package var snapshotReceivesMax = 4
    /// The largest number of bytes per second at which a snapshot is read and sent.
    package var snapshotBytesPerSecond = 100 << 20
    /// A snapshot whose receiver takes, or whose sender brings, no byte for this time has failed. Raft gives
    /// it up sooner if the receiver can be heard.
    package var snapshotStallTimeout: Duration

    package init(electionTimeout: Duration) {
        proposalGrace = electionTimeout * 4
        holdAfterPause = electionTimeout / 5
        dialTimeout = .seconds(1) + electionTimeout
        snapshotStallTimeout = max(.seconds(30), electionTimeout * 3)
    }
}
