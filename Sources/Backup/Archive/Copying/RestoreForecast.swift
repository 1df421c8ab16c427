import Raft
import Synchronization

/// What a restore of the newest revision would make of a copy, as the writer of one folder sees it. The
/// restore's own `Catalog` decides, so the two cannot disagree.
package enum RestoreForecast: Equatable {
    /// It takes the history of that folder, and will do so while the `outline` of the listing stays the same.
    case settled
    /// It takes that history for now. But a folder that has ended is further, so the two may still diverge.
    case provisional
    /// It takes the later history in these folders without a question.
    case superseded(by: [MomentSpan])
    /// It refuses until a folder is named. These are the folders of other histories.
    case ambiguous(beside: [MomentSpan])
    /// It refuses, because files are gone that the newest revision needs.
    case incomplete

    /// Throws `UnreadFile` if the store does not deliver what the decision needs.
    package init(for path: String, in listing: Listing, of store: any RemoteStore, at now: Int) throws {
        let disk = try RemoteDisk(listing, of: store)
        self = Catalog(RemoteDisk.root, on: disk)?.forecast(for: path, at: now) ?? .incomplete
        if let failure = disk.failure.withLock({ $0 }) { throw failure }
    }
}

extension Catalog {
    fileprivate func forecast(for folder: String, at now: Int) -> RestoreForecast {
        // A new member has nothing yet by which its history could be told.
        guard let own = stretches.last(where: { path(of: $0.run) == folder }) else { return .provisional }
        let kin = stretches.filter { $0.kinship(with: own) == .same }
        let others = stretches.filter { stretch in !kin.contains { $0.run === stretch.run } }
            .map { MomentSpan(folder: path(of: $0.run), first: $0.from, last: $0.to) }
        guard areClustersLinked else { return .ambiguous(beside: others) }
        do throws(ArchiveError) {
            guard let route = try route(toTime: .latest, .newest) else { return .incomplete }
            guard kin.contains(where: { $0.run === route.run }) else { return .superseded(by: others) }
        } catch {
            return .ambiguous(beside: others)
        }
        let mayDiverge = kin.contains { other in
            let hasEnded =
                listing[path(of: other.run)].until <= now
                || other.run.writer?.member == own.run.writer?.member
            return hasEnded && other.to.index > own.to.index
        }
        return mayDiverge ? .provisional : .settled
    }
}

extension Listing {
    /// Describes the other folders so that the text changes when one comes or goes, when its writer stops or
    /// returns, and when it gets a claim. It is empty if there are none.
    package func outline(beside path: String, at now: Int) -> String {
        folders.values.filter { $0.path != path }.map { folder in
            let state = folder.until > now ? "running" : folder.receipt?.name ?? "\(folder.sizes.count) files"
            return "\(folder.path): \(state), \(folder.claims.count) claims\n"
        }.sorted().joined()
    }
}
