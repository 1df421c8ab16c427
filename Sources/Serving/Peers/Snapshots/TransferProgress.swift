import Logging
import Net

/// How far the transfer of a snapshot is, for the log of either side.
struct TransferProgress {
    private static let logInterval = Duration.seconds(5)

    var bytes = 0
    /// About the bytes of the whole snapshot; 0 if that is not known.
    var total = 0
    private var lastLine: MonotonicTime

    init(at now: MonotonicTime) { lastLine = now }

    /// It stays below 1, because the total is an estimate.
    var share: Double { total > 0 ? min(Double(bytes) / Double(total), 0.99) : 0 }

    /// The fields for a line of the log, if one is due.
    mutating func fieldsIfDue(at now: MonotonicTime) -> Logger.Metadata? {
        guard now - lastLine >= Self.logInterval else { return nil }
        lastLine = now
        var fields: Logger.Metadata = ["bytes": .stringConvertible(bytes)]
        if total > 0 { fields["percent"] = .stringConvertible(Int(share * 100)) }
        return fields
    }
}
