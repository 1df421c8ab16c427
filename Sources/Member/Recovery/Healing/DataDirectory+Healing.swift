import Journal
import Logging
import Raft

/// The files of a member that heals while it runs.
extension DataDirectory {
    /// Whether the member is healing, and has kept a state from before that could be the wrong one.
    package func hasKeptState(on disk: any Disk) -> Bool {
        (try? PromiseFile(.healing, in: self, on: disk).read())?.hasDiscarded == false
    }

    /// Has to be called when the member is whole again. `abandonedAfter` is that of its `Stalemate`.
    package func endHealing(abandonedAfter: LogIndex?, on disk: any Disk, logger: Logger) {
        do throws(BootError) { try PromiseFile(.healing, in: self, on: disk).remove() } catch {
            logger.warning("the next start will heal again", metadata: ["error": "\(error)"])
        }
        guard let index = abandonedAfter?.rawValue else { return }
        logger.error(
            "a majority had lost the end of its logs; the cluster goes on with the furthest one",
            metadata: ["writes-lost-after-index": .stringConvertible(index)])
        // The server's log has said the same.
        try? noteLostWrites(
            "writes behind index \(index) may be lost, and their revisions are used again", on: disk)
    }
}
