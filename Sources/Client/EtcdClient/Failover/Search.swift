import HTTP
import Net

/// Probes endpoints until one serves or all have failed.
///
/// They join one by one, as addresses do in RFC 8305: the next when the one before has failed or has used up
/// its head start. So a sound member costs one probe and no second connection.
final class Search {
    /// A member without a leader is probed again after this, while others are still waited for.
    private static let pause: Duration = .milliseconds(100)

    private let channels: [Channel]
    private let kind: Probe.Kind
    private let headStart: Duration
    private let loop: EventLoop
    private let report: (Search) -> Void
    /// By place in `channels`, for those that have joined.
    private var probes: [Int: Probe] = [:]
    private var verdicts: [Int: Probe.Verdict] = [:]
    private var isCancelled = false
    /// Whether a member has asked for a user or a valid token.
    private(set) var wasDenied = false

    /// Calls `report` after each probe, until it is cancelled.
    init(
        _ channels: [Channel], _ kind: Probe.Kind, headStart: Duration, loop: EventLoop,
        report: @escaping (Search) -> Void
    ) {
        self.channels = channels
        self.kind = kind
        self.headStart = headStart
        self.loop = loop
        self.report = report
        loop.schedule(after: .zero) { [self] in join(0) }
    }

    var isOver: Bool { verdicts.count == channels.count || verdicts.values.contains(.serves) }

    /// The first of those with the best verdict so far.
    var best: (Channel, Probe.Verdict)? {
        verdicts.max { ($0.value, $1.key) < ($1.value, $0.key) }.map { (channels[$0.key], $0.value) }
    }

    func verdict(on channel: Channel) -> Probe.Verdict? {
        channels.firstIndex { $0 === channel }.flatMap { verdicts[$0] }
    }

    func cancel() {
        isCancelled = true
        for probe in probes.values { probe.cancel() }
    }

    private func join(_ place: Int) {
        guard !isCancelled, place < channels.count, probes[place] == nil else { return }
        probe(place)
        loop.schedule(after: headStart) { [self] in join(place + 1) }
    }

    private func probe(_ place: Int) {
        if isCancelled { return }
        let time = max(channels[place].dialTimeout, headStart * 2)
        probes[place] = Probe(kind, channels[place], within: time, loop: loop) { [self] verdict, status in
            verdicts[place] = verdict
            if status.isAboutToken || status.code == .permissionDenied { wasDenied = true }
            report(self)
            join(place + 1)
            if verdict == .lacksLeader { loop.schedule(after: Self.pause) { [self] in probe(place) } }
        }
    }
}
