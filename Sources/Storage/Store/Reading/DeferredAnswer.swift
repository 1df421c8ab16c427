import MVCC

/// The answer to a write that lists pairs. The apply thread only pins their revisions, so that later entries
/// do not wait for them. The event loop of the call reads them with an `AnswerReader`.
package final class DeferredAnswer: Sendable, Equatable {
    enum Content {
        /// The previous pairs of a Put or a DeleteRange, which follow the outline.
        case previous(Listing)
        case transaction(TransactionSteps)
    }

    /// The response without its header, its previous pairs and the responses of its Ranges.
    package let outline: [UInt8]
    let content: Content
    let pin: ReadPin

    /// The pin is made after the write, and before the next entry, which may be a compaction.
    init(outline: [UInt8], _ content: Content, _ pin: ReadPin) {
        (self.outline, self.content, self.pin) = (outline, content, pin)
    }

    /// The revision for the response header.
    package var revision: Int64 { pin.currentRevision }

    /// The bytes of the request that are kept for it.
    package var requestSize: Int {
        switch content {
        case .previous(let listing): listing.query.keyBytes
        case .transaction(let steps): steps.request.count
        }
    }

    package static func == (a: DeferredAnswer, b: DeferredAnswer) -> Bool { a === b }

    /// Gives up the pairs, so that no compaction waits for them.
    package func release() { pin.release() }
}
