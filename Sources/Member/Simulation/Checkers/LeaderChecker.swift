import Raft

/// Checks the messages of one term of a leader for mistakes that a client would notice only by rare luck.
struct LeaderChecker {
    private let term: Term
    /// Where its log ended when it was elected. Any entry up to there may have been acknowledged.
    private let inherited: LogIndex
    /// The last change of the configuration that it has proposed and sent.
    private var lastChange = LogIndex(0)
    private let firstCommit: LogIndex

    init(candidate: Node.Status, committed: LogIndex) {
        (term, inherited, firstCommit) = (candidate.term, candidate.last, committed)
    }

    /// What is wrong with this message of the leader, or nil.
    mutating func verdict(on message: Message) -> String? {
        guard message.term == term else { return nil }
        switch message.payload {
        case .readIndexResponse(let index, _) where index < inherited:
            return "leader \(message.from.hex) allows a read at \(index.rawValue), before its own term"
        case .append(let append) where append.commit > firstCommit && append.commit <= inherited:
            return "leader \(message.from.hex) commits an entry of an earlier term by counting"
        case .append(let append):
            for entry in append.entries where isNewChange(entry) {
                guard lastChange <= append.commit else {
                    return "the change at \(entry.index.rawValue) follows one that is not committed"
                }
                lastChange = entry.index
            }
            return nil
        default: return nil
        }
    }

    private func isNewChange(_ entry: Entry) -> Bool {
        entry.kind != .normal && entry.term == term && entry.index > lastChange
    }
}
