import Pacing
import Raft
import Synchronization

/// The batches on their way from the thread that applies them to the one that archives them.
///
/// They are a backlog like any other, so a sound archive slows the writes down and has no gap. One whose disk
/// fails or hangs has no backlog, so that it never stops the cluster. When its queue is full, that drops all
/// further batches until the archive has taken those that it holds, and then tells of the gap by a batch
/// without entries. Taking more any earlier would give many short runs, of which none might get its base.
package final class ArchiveQueue: Sendable {
    private struct State {
        var batches: [Batch] = []
        /// Includes what was taken and is not released yet.
        var size = 0
        /// The time of the oldest batch that was taken and is not released yet.
        var takenSince: Timestamp?
        var last: Moment
        var isDropping = false
        /// The time of the pacer from which the archive counts as hanging. Nil while it fails.
        var soundUntil: Duration?

        mutating func append(_ batch: Batch, size: Int) {
            batches.append(batch)
            self.size += size
        }

        mutating func appendGap() {
            let gap = Batch([], end: last)
            append(gap, size: gap.size)
        }
    }

    package enum Outcome: Sendable {
        case kept
        /// So much is waiting that the archive should not wait for its time.
        case urgent
        /// The queue is full, and a gap begins behind this moment.
        case overflow(after: Moment)
        case dropped
    }

    /// An archive that has written no file for so long hangs. This is less than the request timeout.
    package static let patience = Duration.seconds(5)

    private let state: Mutex<State>
    private let pacer: Pacer

    /// `start` is the moment of the database with which the member starts.
    package init(start: Moment, pacer: Pacer) {
        state = Mutex(State(last: start, soundUntil: pacer.now + Self.patience))
        self.pacer = pacer
    }

    /// The bytes of memory that the batches take.
    package var size: Int { state.withLock { $0.size } }

    /// The threads that may compress the batches.
    var threads: Int { pacer.limits.threads(for: .archive, behind: size) }

    /// Adds what was applied. Entries that were applied before are left out.
    package func push(_ batch: Batch) -> Outcome {
        state.withLock { state in
            let (before, batch) = (state.last, batch.after(state.last.index))
            if batch.entries.isEmpty { return .kept }
            state.last = batch.end
            if state.isDropping { return .dropped }
            defer { reportBacklog(state) }
            let (size, sizeMax, now) = (batch.size, pacer.limits.bound(of: .archive), pacer.now)
            if state.size == 0 { state.soundUntil? = now + Self.patience }
            let isSound = now < state.soundUntil ?? now
            state.isDropping = !isSound && state.size > 0 && state.size + size > sizeMax
            if state.isDropping { return .overflow(after: before) }
            state.append(batch, size: size)
            return state.size >= sizeMax / 8 ? .urgent : .kept
        }
    }

    /// Notes that the member has reached a moment by a snapshot, without the entries that lead there.
    /// Returns the moment that it had before.
    package func skip(to moment: Moment) -> Moment {
        state.withLock { state in
            let before = state.last
            state.last = moment
            if !state.isDropping { state.appendGap() }
            return before
        }
    }

    /// When the oldest batch was applied that is not in the archive yet.
    package var waitingSince: Timestamp? { state.withLock { $0.takenSince ?? $0.batches.first?.end.time } }

    /// Hands out all batches. They count until they are released.
    func take() -> [Batch] {
        state.withLock { state in
            var batches: [Batch] = []
            swap(&batches, &state.batches)
            state.takenSince = state.takenSince ?? batches.first?.end.time
            return batches
        }
    }

    /// Frees the room of batches that are done with. `next` is the oldest of those taken that is not.
    func release(size: Int, next: Batch?) {
        state.withLock { state in
            defer { reportBacklog(state) }
            state.soundUntil = pacer.now + Self.patience
            state.size -= size
            state.takenSince = next?.end.time
            guard state.isDropping, state.size == 0 else { return }
            state.isDropping = false
            state.appendGap()
        }
    }

    /// Says that the archive cannot be written. No write waits for it until it has released a batch again.
    package func failed() {
        state.withLock { state in
            state.soundUntil = nil
            reportBacklog(state)
        }
    }

    private func reportBacklog(_ state: State) {
        let isAwaited = state.soundUntil != nil && !state.isDropping
        pacer.report(.archive) {
            $0 = Pacer.Backlog(size: isAwaited ? state.size : 0, until: state.soundUntil)
        }
    }
}
