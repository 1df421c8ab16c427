/// Numbers the writes of a node from 1; a later write includes all earlier ones.
package struct WriteSequence: Hashable, Comparable, Sendable {
    package var rawValue: UInt64
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }
    package static func < (a: WriteSequence, b: WriteSequence) -> Bool { a.rawValue < b.rawValue }
}

/// What must go to the write-ahead log, in this order: `snapshot`, `entries`, `hardState`.
package struct Write: Equatable, Sendable {
    /// The caller passes this number to `persisted` once everything here is durable. The newest number also
    /// stands for all earlier ones.
    package var sequence = WriteSequence(0)
    /// A snapshot that was received. Its record is written before the entries, and its file is durable
    /// already.
    package var snapshot: SnapshotMetadata?
    /// Entries without a gap. If the first one has the index of an entry written earlier, it replaces that
    /// entry and all behind it, as in etcd's log when it is read back.
    package var entries: [Entry] = []
    package var hardState: HardState?
    /// True when a sync must precede `persisted`; false only when nothing but the commit index moved,
    /// and then `persisted` may be left out.
    package var mustSync = false

    package init() {}

    package var isEmpty: Bool { entries.isEmpty && hardState == nil && snapshot == nil }

    /// Empties the lists and keeps their memory.
    package mutating func removeAll() {
        snapshot = nil
        entries.removeAll(keepingCapacity: true)
        hardState = nil
        mustSync = false
    }

    /// Adds later entries. Entries that they replace and that nobody has taken yet are never written.
    mutating func append(_ later: ArraySlice<Entry>) {
        guard let first = later.first else { return }
        while let last = entries.last, last.index >= first.index { entries.removeLast() }
        entries.append(contentsOf: later)
    }

    /// Replaces everything by a received snapshot.
    mutating func restart(at metadata: SnapshotMetadata) {
        snapshot = metadata
        entries.removeAll(keepingCapacity: true)
    }
}

/// A linearizable read that may be answered from any state at or after `index`.
package struct ReadState: Equatable, Sendable {
    package var token: UInt64
    package var index: LogIndex

    package init(token: UInt64, index: LogIndex) {
        self.token = token
        self.index = index
    }
}

/// A configuration that has taken effect, by the entry (or snapshot) at `index`.
package struct ConfigurationTaken: Equatable, Sendable {
    package var index: LogIndex
    package var configuration: ConfigurationState
    /// Why the change of that entry was skipped; the configuration is then the old one.
    package var refusal: ConfigurationChangeError?
}

extension Node {
    /// What the driver has to do. One value may collect the effects of several calls before the driver acts.
    ///
    /// The driver sends `messages` at once, beside the write. It gives `write` to the journal, and calls
    /// `persisted` after that. It gives `restore` and then `committed` to the state machine, and calls
    /// `applied` after that. No effect waits for another one: the node keeps back whatever must wait for a
    /// write until `persisted` is called for that write.
    package struct Effects: Sendable {
        package var write = Write()
        package var messages: [Message] = []
        /// A received snapshot that is durable. It replaces the state machine, and then the driver calls
        /// `applied` with its index.
        package var restore: SnapshotMetadata?
        /// Committed entries, each once and in order. They end at the first configuration change; more come
        /// after `configurationDecided`. No file may get their effects before `Status.durable` covers them.
        package var committed: [Entry] = []
        /// The driver reads these from the WAL, beside everything else, and answers each by `logRead`. There
        /// are none before `assumeEarlierEntries` or `evict` was called.
        package var logReads: [LogRead] = []
        package var readable: [ReadState] = []
        /// Tokens of reads that were given up: no leader is known, it changed, or too many wait.
        package var droppedReads: [UInt64] = []
        package var configurations: [ConfigurationTaken] = []
        /// The member must end, and the driver must not act on any of these effects.
        package var loss: LogLoss?

        package init() {}

        /// Empties all lists and keeps their memory.
        package mutating func removeAll() {
            write.removeAll()
            messages.removeAll(keepingCapacity: true)
            restore = nil
            committed.removeAll(keepingCapacity: true)
            logReads.removeAll(keepingCapacity: true)
            readable.removeAll(keepingCapacity: true)
            droppedReads.removeAll(keepingCapacity: true)
            configurations.removeAll(keepingCapacity: true)
        }
    }
}
