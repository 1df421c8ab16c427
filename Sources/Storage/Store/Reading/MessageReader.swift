import MVCC
import Wire

/// Makes messages with pairs in bounded steps, from a pinned state. Its memory does not grow with them.
package protocol MessageReader: AnyObject {
    var pin: ReadPin { get }
    /// The memory that it holds, or may take in later steps.
    var workingBytes: Int { get }
    /// The Ranges and other listings in the present message, and their pairs.
    var listingCount: Int { get }
    var pairCount: Int { get }
    /// False when all is made, or when the ready bytes have to be drained first.
    var canAdvance: Bool { get }
    /// The size of the present message, once that is known.
    var messageSize: Int? { get }
    /// Whether no message follows the present one.
    var isLastMessage: Bool { get }
    /// The present message, if it is complete and all its pairs are copied.
    var copiedMessage: [UInt8]? { get }
    /// The bytes that `drain` can write now.
    var readyBytes: Int { get }

    /// Does at most one portion, of about `workMax` units at most, and returns the units that it took. Throws
    /// `compacted` if the pin has lapsed and pairs may be lost. After an error nothing more may be drained,
    /// except after `notInMemory`, which only asks for the call to be repeated.
    func advance(workMax: Int) throws(MVCCError) -> Int
    /// Moves ready bytes to the start of `buffer`, and returns how many.
    func drain(into buffer: UnsafeMutableRawBufferPointer) throws(MVCCError) -> Int
    /// Frees the pairs of the present message that are not drained, and keeps only its place. Later steps
    /// find them again. The size of the message must be known.
    func releasePairs()
}

extension MessageReader {
    /// Removes and returns the ready bytes, or the first `count` of them.
    package func drain(upTo count: Int = .max) throws(MVCCError) -> [UInt8] {
        let count = min(count, readyBytes)
        var bytes: [UInt8] = []
        try bytes.append(addingCapacity: count) { span throws(MVCCError) in
            // The buffer does not leave the closure, and only the bytes that were written are kept.
            try unsafe span.withUnsafeMutableBufferPointer { room, written throws(MVCCError) in
                written = try unsafe drain(into: .init(start: room.baseAddress, count: count))
            }
        }
        return bytes
    }
}
