import MVCC
import Wire

/// An answer without its large listings of pairs. A `LongRead` reads those from the pinned revisions.
package final class DeferredAnswer: Sendable, Equatable {
    /// The revision for the response header.
    package let revision: Int64
    /// The response without its header. It is a valid message; each listing belongs at the end of the
    /// response of its operation.
    package let outline: [UInt8]
    let isTransaction: Bool
    /// In the order of their operations.
    let listings: [Listing]
    let pin: ReadPin
    /// Set if the outline has no responses of Ranges.
    let omitted: OmittedRanges?

    init(
        revision: Int64, outline: [UInt8], isTransaction: Bool, _ listings: [Listing], _ pin: ReadPin,
        omitted: OmittedRanges? = nil
    ) {
        self.omitted = omitted
        self.revision = revision
        self.outline = outline
        self.isTransaction = isTransaction
        self.listings = listings
        self.pin = pin
    }

    package static func == (a: DeferredAnswer, b: DeferredAnswer) -> Bool { a === b }

    /// Gives up the listings, so that no compaction waits for them.
    package func release() { pin.release() }

    /// The outcome of the Txn or DeleteRange with all its pairs, read at once.
    package func whole() throws(ReadError) -> Outcome {
        let read = LongRead(self, room: SortRoom())
        defer { read.release() }
        var work = 0
        while !read.isMeasured { try read.measure(&work) }
        let response: [UInt8]
        do { response = try read.body(header: []).readAll() } catch { throw ReadError(error) }
        if isTransaction { return .txn(revision: revision, response: response) }
        var (cursor, previous) = (WireCursor(), [[UInt8]]())
        // The span does not outlive `response`.
        while let field = try? unsafe cursor.next(in: response.span.bytes) {
            if case .bytes(let at) = field.value { previous.append(Array(response[at])) }
        }
        return .deleteRange(revision: revision, deleted: Int64(previous.count), previous: previous)
    }
}
