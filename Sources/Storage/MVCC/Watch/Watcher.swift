import Scheduling

/// Identifies a watcher of one hub. It is never used for another one.
@usableFromInline package struct WatcherID: Hashable, Sendable, BitwiseCopyable {
    /// A small number, which another watcher gets when this one has ended.
    @usableFromInline package var slot: Int
    @usableFromInline var generation: UInt64

    @inlinable package static func == (left: WatcherID, right: WatcherID) -> Bool {
        left.slot == right.slot && left.generation == right.generation
    }
}

/// What a watcher wants to see.
package struct WatchOptions: Sendable, Equatable {
    package var range: KeyRange
    /// Inclusive; 0 is from the next revision on. May lie in the future. Never negative (the API refuses
    /// that before).
    package var startRevision: Int64
    /// Off: filter NOPUT.
    package var wantsPuts = true
    /// Off: filter NODELETE.
    package var wantsDeletes = true
    /// Each event carries the pair it replaced, unless that was compacted.
    package var wantsPrevious = false
    /// Takes part in `WatchHub.idleRevision`.
    package var notifiesProgress = false
    /// When it falls behind, compactions wait until it has caught up, or until `WatchHub.stopWaiting`.
    package var isAwaited = false
    /// Watchers with the same number share the room of one stream.
    package var stream: UInt64 = 0
    /// The client and the connection whose turns it shares while it lags.
    package var lane = Lane(client: 0, part: 0)

    package init(range: KeyRange, startRevision: Int64 = 0) {
        self.range = range
        self.startRevision = startRevision
    }
}

/// The state of a watcher.
///
///     create ──▶ synced ──(stream full)──▶ blocked ──resume──▶ lagging ──▶ synced
///        │         └──(too much work, or a previous pair on the disk)──▶ lagging
///        └─────▶ lagging ─(stream full)──▶ blocked
///
/// A compaction above the next revision of a lagging watcher ends it, unless that revision is kept for it.
///
/// The hub keeps the range elsewhere. The state is read for each event, and must be quick to copy.
struct Watcher: BitwiseCopyable {
    enum Progress: Equatable, BitwiseCopyable {
        /// Follows the hub's own cursor.
        case synced
        /// Reads the log by itself from `next` on.
        case lagging(next: Int64)
        /// Lags, and is a member of the `Sweep`, which it has joined at `next`.
        case sweeping(next: Int64)
        /// Waits for room in its stream; has seen everything below `next`.
        case blocked(next: Int64)
    }

    let id: WatcherID
    private let wantsPuts: Bool
    private let wantsDeletes: Bool
    let wantsPrevious: Bool
    let notifiesProgress: Bool
    /// As asked for: 0 is from the next revision on.
    let startRevision: Int64
    var progress: Progress
    /// Revisions below are not shown.
    let firstRevision: Int64
    /// True when no event was delivered since the last progress response.
    var isIdle = true

    init(id: WatcherID, options: WatchOptions, progress: Progress, firstRevision: Int64) {
        self.id = id
        wantsPuts = options.wantsPuts
        wantsDeletes = options.wantsDeletes
        wantsPrevious = options.wantsPrevious
        notifiesProgress = options.notifiesProgress
        startRevision = options.startRevision
        self.progress = progress
        self.firstRevision = firstRevision
    }

    func wants(isTombstone: Bool) -> Bool { isTombstone ? wantsDeletes : wantsPuts }
}

/// What the hub needs of a watcher only when its progress changes.
struct WatcherDetails {
    let range: KeyRange
    let stream: UInt64
    let lane: Lane
    let isAwaited: Bool
    /// True if it `isAwaited`, has been synced, and was not given up since.
    var hasKeptUp = false
    /// The revision from which the floor keeps the records for it, while it is not synced.
    var keptFrom: Int64?
    var hasTurn = false
    /// Whether the `Sweep` has it among its candidates.
    var isCandidate = false
}

/// Events of a watcher gathered in the scan under way. Kept apart from `Watcher`, so that looking at a
/// watcher shares no buffer that is being appended to (each event would then copy all before it).
struct PendingEvents {
    var events = WatchEvents()
    /// The first and the last revision among them.
    var from: Int64 = 0
    var to: Int64 = 0
}
