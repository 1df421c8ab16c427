import Net
import Wire

/// Answers to reads, for serializable ones that come again.
///
/// An answer is given again for a second, and only while the proxy has heard of no newer revision: by any
/// answer, or by a watch. So no client reads from here what is older than anything that the proxy has said
/// before, and a write past the proxy is seen after a second. (etcd's proxy keeps an answer until the same
/// keys are written through it.)
struct ReadCache {
    struct Question: Hashable {
        let caller: Caller
        /// A RangeRequest that asks linearizably.
        let request: [UInt8]
    }

    private struct Entry {
        let answer: [UInt8]
        let revision: Int64
        let end: MonotonicTime
    }

    /// Beyond either of them all is forgotten.
    static let countMax = 2048
    static let bytesMax = 64 * 1024 * 1024
    private static let lifetime: Duration = .seconds(1)

    private var entries: [Question: Entry] = [:]
    private var bytes = 0

    var count: Int { entries.count }

    /// `newest`: the revision that the proxy has heard of last.
    func answer(to question: Question, newest: Int64, at now: MonotonicTime) -> [UInt8]? {
        guard let entry = entries[question], entry.revision == newest, now < entry.end else { return nil }
        return entry.answer
    }

    /// `revision`: of the answer's header.
    mutating func keep(
        _ answer: [UInt8], to question: Question, revision: Int64, at now: MonotonicTime
    ) {
        if answer.count > Self.bytesMax / 16 { return }
        let size = question.request.count + answer.count
        if entries.count >= Self.countMax || bytes + size > Self.bytesMax {
            entries.removeAll(keepingCapacity: true)
            bytes = 0
        }
        let old = entries.updateValue(
            Entry(answer: answer, revision: revision, end: now + Self.lifetime), forKey: question)
        bytes += old.map { answer.count - $0.answer.count } ?? size
    }
}

/// The header that begins every answer of the cluster.
struct AnswerHeader: Equatable {
    /// Cluster and member, encoded (`[UInt8].responseIdentity`).
    private(set) var identity: [UInt8] = []
    private(set) var revision: Int64 = 0
    private(set) var term: UInt64 = 0

    init() {}

    /// Reads field 1 of an answer, which comes first; all at zero where there is none.
    init(ofAnswer bytes: borrowing RawSpan) {
        var cursor = WireCursor()
        if let field = try? cursor.next(in: bytes), field.number == 1, case .bytes(let place) = field.value {
            self.init(bytes, at: place)
        } else {
            self.init()
        }
    }

    init(_ bytes: borrowing RawSpan, at place: Range<Int>) {
        var cursor = WireCursor(range: place)
        while let field = try? cursor.next(in: bytes) {
            guard case .varint(let value) = field.value else { continue }
            switch field.number {
            case 1...2: identity.appendField(field.number, value)
            case 3: revision = Int64(bitPattern: value)
            case 4: term = value
            default: break
            }
        }
    }
}
