import Raft

/// Says that a folder of the copy could be restored up to an entry. A round leaves one when it has seen
/// all files for that in the store's listing. The name holds all of it: `safe-<revision>-<index>-<until>`.
package struct Receipt: Equatable, Sendable {
    /// For so many seconds a round that does not know its interval expects another one.
    package static let unknownIntervalSeconds = 900

    package let revision: Int64
    package let index: LogIndex
    /// The Unix time up to which the writer counts as running; 0 for a run that has ended.
    package var until: Int

    package init(_ moment: Moment, until: Int) {
        (revision, index, self.until) = (moment.revision, moment.index, until)
    }

    init?(_ name: some StringProtocol) {
        let parts = name.split(separator: "-")
        guard parts.count == 4, parts[0] == "safe", let revision = Int64(parts[1]),
            let index = UInt64(parts[2]), let until = Int(parts[3])
        else { return nil }
        (self.revision, self.index, self.until) = (revision, LogIndex(index), until)
    }

    package var name: String { "safe-\(revision)-\(index.rawValue)-\(until)" }

    /// Within one history, revisions rise with the index.
    func contradicts(_ moment: Moment) -> Bool {
        (index <= moment.index && revision > moment.revision)
            || (index >= moment.index && revision < moment.revision)
    }
}

/// Says that the writer of a folder still ran when a later history was in the copy, which is therefore not
/// its successor. The name holds the Unix time: `running-<seconds>`.
package struct Claim: Equatable, Sendable {
    private static let prefix = "running-"

    let seconds: Int

    package init(seconds: Int) { self.seconds = seconds }

    init?(_ name: String) {
        guard name.hasPrefix(Self.prefix), let seconds = Int(name.dropFirst(Self.prefix.count)) else {
            return nil
        }
        self.seconds = seconds
    }

    package var name: String { Self.prefix + String(seconds) }
}

extension Timestamp {
    /// Takes a Unix time from the name of a file, where any number may stand.
    package init(seconds: Int) { self.init(microseconds: Int64(max(0, min(seconds, 1 << 37))) * 1_000_000) }
}
