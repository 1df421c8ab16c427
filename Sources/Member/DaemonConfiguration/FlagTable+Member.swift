extension FlagTable {
    static let member: [Flag] = [
        Flag("name", .string(\.configuration.member.name), "Name of this member, unique in its cluster."),
        Flag(
            "data-dir", .string(\.configuration.member.dataDirectory), "Directory of the member's data.",
            shown: "${name}.etcd"),
        Flag(
            "wal-dir", .string(\.configuration.member.walDirectory),
            "Directory of the write-ahead log alone."),
        Flag(
            "snapshot-count", .unsigned(\.configuration.consensus.snapshotCount),
            "Applied entries after which the database is flushed, a snapshot is taken and the WAL is purged. "
                + "Under a heavy load the snapshot is made up later."),
        Flag(
            "max-snapshots", .unsigned(\.configuration.consensus.snapshotsMax),
            "Snapshot files kept, as far as the volume has room (0: all). Up to 5, they take at most three "
                + "copies of the data, or 256 MB."),
        Flag(
            "max-wals", .unsigned(\.configuration.consensus.walsMax),
            "WAL segments kept, as far as the volume has room (0: all)."),
        Flag(
            "heartbeat-interval", .milliseconds(\.configuration.consensus.heartbeatInterval),
            "Milliseconds between heartbeats."),
        Flag(
            "election-timeout", .milliseconds(\.configuration.consensus.electionTimeout),
            "Milliseconds without a leader before an election."),
        Flag(
            "initial-election-tick-advance", .boolean(\.configuration.consensus.initialElectionTickAdvance),
            "Shorten the wait for the first election at start."),
        Flag(
            "listen-peer-urls", .urls(\.configuration.listeners.peerURLs),
            "URLs on which other members are accepted."),
        Flag(
            "listen-client-urls", .urls(\.configuration.listeners.clientURLs),
            "URLs on which clients are accepted."),
        Flag(
            "listen-client-http-urls", .urlsOrNone(\.configuration.listeners.clientHTTPURLs),
            "URLs for clients without gRPC; the client URLs then serve gRPC only."),
        Flag(
            "quota-backend-bytes", .integer(\.configuration.storage.quotaBackendBytes),
            "Size of the database at which writes stop (0: 2 GiB, negative: none)."),
        Flag(
            "reclaim-space", .boolean(\.configuration.storage.reclaimsSpace),
            "Defragment when half of the database is free, and disarm NOSPACE when all members have room."),
        Flag(
            "storage-compression", .string(\.configuration.storage.compression),
            "Compress what this member writes to its database and WAL: lz4 or none."),
        Flag(
            "backend-bbolt-freelist-type", .string(\.configuration.storage.freelistType),
            "How bbolt lists its free pages.", experimental: true, idle: "the database is not bbolt"),
        Flag(
            "backend-batch-interval", .duration(\.configuration.storage.batchInterval),
            "Longest time between two commits of the database (0: 100ms, or 5s if one of three is quiet)."),
        Flag(
            "backend-batch-limit", .integer(\.configuration.storage.batchLimit),
            "Changes after which the database is committed (0: 10000)."),
        Flag(
            "raft-read-timeout", .duration(\.configuration.consensus.readTimeout),
            "Longest silence while reading from a member (at least 5s).", file: []),
        Flag(
            "raft-write-timeout", .duration(\.configuration.consensus.writeTimeout),
            "Longest wait while writing to a member (at least 5s).", file: []),
        Flag(
            "memory-mlock", .boolean(\.configuration.storage.memoryLock),
            "Load the database into memory, as far as it fits, and keep it and the code there.",
            experimental: true),
        Flag(
            "snapshot-catchup-entries", .unsigned(\.configuration.consensus.snapshotCatchUpEntries),
            "Entries kept in memory behind a snapshot for slow members, up to 16 MiB.",
            experimental: true),
        Flag(
            "socket-reuse-port", .boolean(\.configuration.listeners.reusePort),
            "Set SO_REUSEPORT on listeners.", file: ["socket-options", "reuse-port"]),
        Flag(
            "socket-reuse-address", .boolean(\.configuration.listeners.reuseAddress),
            "Set SO_REUSEADDR on listeners.", file: ["socket-options", "reuse-address"],
            idle: "it is always set"),
    ]

    static let limits: [Flag] = [
        Flag(
            "max-txn-ops", .unsigned(\.configuration.limits.txnOperationsMax),
            "Most operations in a transaction."),
        Flag(
            "max-request-bytes", .unsigned(\.configuration.limits.requestBytes),
            "Largest request in bytes."),
        Flag(
            "max-inflight-bytes", .unsigned(\.configuration.limits.inflightBytes),
            "Memory for requests and answers in flight (0: 64 MiB, or less under a memory limit)."),
        Flag(
            "max-concurrent-streams", .unsigned32(\.configuration.limits.concurrentStreams),
            "Most calls a client may have open on one connection."),
        Flag(
            "grpc-keepalive-min-time", .duration(\.configuration.limits.keepAliveMinTime),
            "Least time between two pings of a client."),
        Flag(
            "grpc-keepalive-interval", .duration(\.configuration.limits.keepAliveInterval),
            "Silence after which a client is pinged (0: never)."),
        Flag(
            "grpc-keepalive-timeout", .duration(\.configuration.limits.keepAliveTimeout),
            "Wait for the answer to a ping before the connection is closed (0: no pings)."),
    ]

    static let archive: [Flag] = [
        Flag(
            "archive-dir", .string(\.configuration.archive.directory),
            "Directory that keeps everything committed, for a restore to any moment."),
        Flag(
            "archive-retention", .duration(\.configuration.archive.retention),
            "Time for which a moment stays in the archive (0: for ever)."),
        Flag(
            "archive-max-bytes", .unsigned(\.configuration.archive.bytesMax),
            "Size of this member's files in the archive above which the oldest go (0: no limit)."),
        Flag(
            "guard-archive-copy", .boolean(\.configuration.archive.guardsCopy),
            "Bootstrap an empty cluster only if `etcdutl archive copy` finds no archive in its store."),
        Flag(
            "restore-from", .string(\.configuration.archive.restoreSource),
            "Archive or snapshot file to restore if no member has data (--initial-cluster-state=auto)."),
        Flag(
            "restore-to", .string(\.configuration.archive.restoreTarget),
            "Revision or time to which that archive is restored (empty: the newest)."),
    ]

    static let auth: [Flag] = [
        Flag(
            "auth-token", .string(\.configuration.security.authToken),
            "Kind of token with its options: simple, or jwt,…"),
        Flag(
            "bcrypt-cost", .unsigned(\.configuration.security.bcryptCost),
            "Cost of a password hash, 4 to 31."),
        Flag(
            "root-password-file", .string(\.configuration.security.rootPasswordFile),
            "File with a password for root; a start turns authentication on with it, if that is off."),
        Flag(
            "auth-token-ttl", .seconds(\.configuration.security.authTokenTTL),
            "Seconds for which a simple token lives."),
    ]

    static let unsafeFlags: [Flag] = [
        Flag(
            "unsafe-no-fsync", .boolean(\.configuration.storage.unsafeNoFsync),
            "Never sync files: a crash of the machine loses data."),
        Flag(
            "force-new-cluster", .boolean(\.configuration.cluster.forceNewCluster),
            "Make this member a cluster of its own, with its data. It acts once."),
    ]
}
