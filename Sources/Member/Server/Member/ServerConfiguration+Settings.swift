import DaemonConfiguration
import MVCC
import Pacing
import Raft
import Replication
import RunningMember
import Store

extension ServerConfiguration {
    func settings(of localID: MemberID, loopCount: Int, lastSnapshot: LogIndex) -> MemberSettings {
        let entryBytes = MemoryBudget.own[.entries]
        var nodeLimits = Node.Limits()
        (nodeLimits.unappliedBytesMax, nodeLimits.inflightBytesMax) = (entryBytes, entryBytes)
        nodeLimits.applyingBytesMax = max(entryBytes / 16, nodeLimits.messageBytesMax)
        let node = Node.Settings(
            id: localID, electionTicks: UInt64(consensus.electionTicks),
            isPreVoting: consensus.preVote, quietTicks: 2, seed: UInt64.random(in: .min ... .max),
            limits: nodeLimits)
        var limits = Replica.Limits(
            tick: consensus.heartbeatInterval, requestTimeout: requestTimeout)
        limits.catchUpEntries = UInt64(consensus.snapshotCatchUpEntries)
        limits.spareBytesMax = MemoryBudget.own[.appliedEntries]
        (limits.openBytesMax, limits.backlogBytesMax) = (entryBytes, entryBytes)
        limits.isLeaderFirst = features.isEnabled(.priorityRequest)
        let replica = Replica.Settings(
            node: node, snapshotCount: UInt64(consensus.snapshotCount), lastSnapshot: lastSnapshot,
            limits: limits, requestID: RequestIDs.id(in:))
        var settings = MemberSettings(
            replica: replica, heartbeatInterval: consensus.heartbeatInterval,
            electionTimeout: consensus.electionTimeout, leaderPriority: cluster.leaderPriority)
        (settings.loopCount, settings.passwordThreads) = (loopCount, Processors.passwordThreads)
        (settings.requestTimeout, settings.mayHeal) = (requestTimeout, mayHeal)
        settings.flushing = FlushPolicy(interval: storage.batchInterval, limit: storage.batchLimit)
        (settings.compactionBatch, settings.compactionPause) = (
            compaction.batchLimit, compaction.sleepInterval
        )
        return settings
    }
}
