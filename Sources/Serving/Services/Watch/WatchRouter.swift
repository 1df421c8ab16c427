import MVCC

/// Whom a watcher of the hub is for: a client's stream, or a Lock or Election call of this server.
struct WatchRouter {
    @safe enum Target {
        /// Held by the `WatchService`, and forgotten here before that lets it go.
        case stream(Unmanaged<WatchStream>, id: Int64)
        case inner(any InnerWatch)
    }

    /// By `WatcherID.slot`, which one watcher at a time has.
    private var targets: [(watcher: WatcherID, target: Target)?] = []

    /// Who stands behind a watcher of the hub; nil for one that is gone, also when another has its slot.
    subscript(watcher: WatcherID) -> Target? {
        get {
            guard targets.indices.contains(watcher.slot), let there = targets[watcher.slot],
                there.watcher == watcher
            else { return nil }
            return there.target
        }
        set {
            while targets.count <= watcher.slot { targets.append(nil) }
            if let newValue {
                targets[watcher.slot] = (watcher, newValue)
            } else if targets[watcher.slot]?.watcher == watcher {
                targets[watcher.slot] = nil
            }
        }
    }
}

/// The watchers of one event loop: the hub that finds their events, and whom each is for.
struct Watchers {
    let hub: WatchHub
    var router = WatchRouter()
    /// True when `hub` has to be advanced at the end of this pass.
    var haveWork = false

    init(_ hub: WatchHub) { self.hub = hub }

    /// Returns the current revision with the new watcher, which begins behind it where the options name none.
    mutating func begin(
        _ options: WatchOptions, for target: WatchRouter.Target
    ) -> (watcher: WatcherID, current: Int64) {
        let created = hub.create(options)
        router[created.watcher] = target
        haveWork = true
        return created
    }

    mutating func end(_ watcher: WatcherID) {
        hub.cancel(watcher)
        router[watcher] = nil
    }

    /// Its client has read what it had.
    mutating func resume(_ watcher: WatcherID) {
        hub.resume(watcher)
        haveWork = true
    }
}

/// A Lock or Election call that waits for keys to change. Told inside `WatchHub.advance`: it may note
/// what it learnt and must not touch the hub there.
protocol InnerWatch: AnyObject {
    func changed(revision: Int64, events: WatchEvents)
    func compacted()
    /// Is called after `WatchService.wakeLater`, when the hub may be used again.
    func wake()
}
