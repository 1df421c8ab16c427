import EtcdAPI
import EtcdClient
import HTTP
import Net
import Wire

/// The reads of one apiserver beside a `NodeWorkload`. It watches every resource with the previous values,
/// and lists them all once in a period. A watch or a page whose connection is lost goes on at another member.
package final class Apiserver: GRPCResponseHandler {
    private struct Watch {
        var call: GRPCClientCall?
        /// The revision of the next event; 0 for whatever comes next.
        var next: Int64
    }

    private static let pageSize: Int64 = 500
    /// The tag of a page. That of a watch is its place in `ranges`.
    private static let pageTag = -1

    private let channel: Channel
    private let ranges: [RangeOptions]
    private let period: Duration
    private var watches: [Watch]
    private var nextList: MonotonicTime
    /// The list under way: the place of its resource in `ranges`, and when it began.
    private var list: (place: Int, paging: Paging, began: MonotonicTime)?
    private var page: GRPCClientCall?
    package private(set) var events = 0
    /// The nanoseconds that each list of everything took.
    package private(set) var listTimes: [Int64] = []
    /// Lists that failed, and watches that the server has ended.
    package private(set) var errors: [GRPCStatus: Int] = [:]

    /// Watches from behind `revision`. The first list begins after `delay`.
    package init(
        _ channel: Channel, _ profile: NodeProfile, after revision: Int64, period: Duration, delay: Duration
    ) {
        self.channel = channel
        self.period = period
        ranges = NodeProfile.Resource.allCases.map(profile.range(of:))
        watches = ranges.map { _ in Watch(next: revision + 1) }
        nextList = MonotonicTime.now() + delay
    }

    /// Begins what is due or was lost. Has to be called often, on the loop.
    package func tick() {
        for (place, range) in ranges.enumerated() where watches[place].call?.isOpen != true {
            let call = channel.open(.watch, tag: place, self)
            watches[place].call = call
            call.send(
                WatchStreams.request(
                    key: range.key, end: range.end, from: watches[place].next, previous: true))
        }
        if list == nil, MonotonicTime.now() >= nextList {
            list = (0, Paging(), MonotonicTime.now())
            nextList = nextList + period
        }
        if page?.isOpen != true { askForPage() }
    }

    /// Ends all calls. `tick` must not be called afterwards.
    package func close() {
        for call in watches.map(\.call) + [page] { call?.cancel() }
    }

    private func askForPage() {
        guard let list else { return }
        var request: [UInt8] = []
        list.paging.request(of: ranges[list.place], pageSize: Self.pageSize, into: &request)
        page = channel.ask(.range, request, tag: Self.pageTag, self)
    }

    package func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) {
        guard call.tag != Self.pageTag else {
            list?.paging.read(bytes)
            return
        }
        let response = WatchAnswer(bytes)
        events += response.events
        if let revision = response.lastRevision(bytes) { watches[call.tag].next = revision + 1 }
        guard response.isCancelled else { return }
        errors[response.status(bytes), default: 0] += 1
        watches[call.tag].next = 0
        call.cancel()
    }

    package func ended(_ call: GRPCClientCall, _ status: GRPCStatus) {
        if status.code == .cancelled || status.code == .unavailable { return }
        if status.code != .ok { errors[status, default: 0] += 1 }
        guard call.tag == Self.pageTag, var list = list.take(), status.code == .ok else { return }
        if !list.paging.hasMore { (list.place, list.paging) = (list.place + 1, Paging()) }
        guard list.place < ranges.count else {
            return listTimes.append(MonotonicTime.now().nanoseconds - list.began.nanoseconds)
        }
        self.list = list
        askForPage()
    }
}
