import Journal
import Logging

/// The files of a member that heals while it runs.
extension DataDirectory {
    /// Whether the member is healing, and has kept a state from before that could be the wrong one.
    package func hasKeptState(on disk: any Disk) -> Bool {
        (try? PromiseFile(.healing, in: self, on: disk).read())?.hasDiscarded == false
    }

    /// Has to be called when the member is whole again.
    package func endHealing(on disk: any Disk, logger: Logger) {
        do throws(BootError) { try PromiseFile(.healing, in: self, on: disk).remove() } catch {
            logger.warning("the next start will heal again", metadata: ["error": "\(error)"])
        }
    }
}
