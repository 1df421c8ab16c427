import Pacing
import Synchronization

extension FileCheck {
    /// All that a tree holds below one page, which several of them can walk at the same time.
    struct Span {
        let page: UInt64
        /// The key of its branch: all of its own are at least that. Nil for the first span of a tree.
        let leastKey: Range<Int>?
    }

    /// Walks a whole tree, with several threads where it has branches below its root.
    ///
    /// One thread walks a damaged tree again from its beginning, so the error names the first fault.
    mutating func walk(root: UInt64, depth: Int) throws(BackendError) {
        if threads > 1, depth > 2, !isInFreeList, let walked = walkingSpans(root: root, leafDepth: depth) {
            self = walked
        } else {
            try walk(page: root, depth: 1)
        }
    }

    /// Returns what this check is after the whole tree; nil where anything is wrong.
    private func walkingSpans(root: UInt64, leafDepth: Int) -> FileCheck? {
        var whole = self
        (whole.threads, whole.spanDepth) = (1, leafDepth - 1)
        guard (try? whole.walk(page: root, depth: 1)) != nil else { return nil }
        let walk = SpanWalk(self, whole.spans, depth: leafDepth - 1)
        beside(threads: threads - 1, { walk.work() }) { walk.work() }
        guard let (parts, lastKeys) = walk.result(), parts.allSatisfy({ whole.add($0) }) else { return nil }
        for (span, lastKey) in zip(whole.spans, lastKeys) {
            if let leastKey = span.leastKey, !precedes(whole.previousKey, leastKey) { return nil }
            whole.previousKey = lastKey
        }
        (whole.threads, whole.spanDepth, whole.spans) = (threads, 0, [])
        return whole.leafDepth == leafDepth ? whole : nil
    }

    /// Adds what another check has seen of the same tree. Returns false if the two do not fit together.
    private mutating func add(_ part: FileCheck) -> Bool {
        guard part.entries > 0 else { return true }
        guard leafDepth == 0 || leafDepth == part.leafDepth else { return false }
        leafDepth = part.leafDepth
        entries += part.entries
        for (word, bits) in part.seen.enumerated() {
            guard seen[word] & bits == 0 else { return false }
            seen[word] |= bits
        }
        return true
    }

    /// Returns the last key of the span; nil if it has none, or is damaged.
    fileprivate mutating func lastKey(of span: Span, depth: Int) -> Range<Int>? {
        (previousKey, leastKey) = (nil, span.leastKey)
        guard (try? walk(page: span.page, depth: depth)) != nil else { return nil }
        return previousKey
    }
}

/// Spans of one tree that several threads walk, each the next one that is left.
private final class SpanWalk: Sendable {
    private let start: FileCheck
    private let spans: [FileCheck.Span]
    private let depth: Int
    private let next = Atomic(0)
    private let walked: Mutex<(parts: [FileCheck], lastKeys: [Range<Int>?])>

    init(_ check: FileCheck, _ spans: [FileCheck.Span], depth: Int) {
        var start = check
        start.seen = Array(repeating: 0, count: check.seen.count)
        start.threads = 1
        self.start = start
        self.spans = spans
        self.depth = depth
        walked = Mutex(([], Array(repeating: nil, count: spans.count)))
    }

    func work() {
        var check = start
        var lastKeys: [(span: Int, key: Range<Int>)] = []
        while true {
            let span = next.wrappingAdd(1, ordering: .relaxed).oldValue
            guard span < spans.count, let key = check.lastKey(of: spans[span], depth: depth) else { break }
            lastKeys.append((span, key))
        }
        walked.withLock {
            $0.parts.append(check)
            for (span, key) in lastKeys { $0.lastKeys[span] = key }
        }
    }

    /// What each thread has seen, and the last key of every span; nil if one is damaged.
    func result() -> (parts: [FileCheck], lastKeys: [Range<Int>])? {
        let (parts, found) = walked.withLock { $0 }
        let lastKeys = found.compactMap(\.self)
        return lastKeys.count == spans.count ? (parts, lastKeys) : nil
    }
}
