import Net
import Services

/// Gives the `LoopServices` of one event loop their mailbox, and sends on what they have gathered in a pass.
package final class LoopDriver {
    package let services: LoopServices
    private let index: Int
    private let link: EngineLink
    private let bell: Doorbell
    private let inbox: Mailbox<LoopInput>
    private var batch: [LoopInput] = []

    package init(_ services: LoopServices, index: Int, link: EngineLink) {
        (self.services, self.index, self.link) = (services, index, link)
        (bell, inbox) = (link.switchboard.loopBells[index], link.switchboard.loops[index])
        services.onMoreWork { [bell] in bell.ring() }
    }

    /// Has to be called when the doorbell has rung. `other` gets `serve` and `drain`.
    package func takeMail(other: (LoopInput) -> Void) {
        let applied = link.guests.applyLeft(for: index)
        inbox.drain(into: &batch)
        for input in batch {
            switch input {
            case .applied(let batch): handle(batch)
            case .answered(let answer): services.handle(answer)
            case .restored, .serve, .drain: other(input)
            }
        }
        batch.removeAll(keepingCapacity: true)
        if let applied { handle(applied) }
        services.publishCountersIfDue()
    }

    private func handle(_ batch: AppliedBatch) {
        if !batch.replies.isEmpty { services.replies(batch.replies, applied: batch.applied) }
        if let revision = batch.visible { services.visible(revision) }
        if !batch.readable.isEmpty { services.readable(batch.readable) }
    }

    /// Has to be called every `MemberSettings.expiryInterval`.
    package func tick(at now: MonotonicTime) {
        services.tick(now: now)
        link.memberStatus.loops[index].beat()
    }

    package func endPass() {
        var hasMore = services.endOfPass()
        // An answer may lead to a new request, such as the next step of a Lock. It belongs to this pass, too.
        while case let readable = link.endOfPass(loop: index), !readable.isEmpty {
            services.readable(readable)
            hasMore = services.endOfPass() || hasMore
        }
        // Lagging watchers or long reads have more to read: the next pass begins at once.
        if hasMore { bell.ring() }
    }
}
