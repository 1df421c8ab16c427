import EtcdAPI
import Net
import Wire

/// `nodes`: the writes of a `NodeProfile`, each resource at its share of the rate.
///
/// The first `NodeProfile.objectCount` operations create the objects, so a run of as many fills the store.
package final class NodeWorkload: Workload {
    private typealias Resource = NodeProfile.Resource

    private struct Operation {
        var resource = Resource.lease
        var number = 0
        var change = Change.create
        /// The request under way is the grant of a lease, after which the Event is written.
        var isGranting = false
        var hasConflict = false
    }

    private enum Change { case create, update, delete }

    /// An apiserver attaches Events to one lease for so long, or until it has so many.
    private static let leaseReuse = Duration.seconds(60)
    private static let eventsPerLease = 1000

    package let kinds = ["node lease", "node status", "pod", "event"]
    private let profile: NodeProfile
    private let eventTTL: Duration
    private var values: [Values]
    private var operations: [Operation]
    /// By resource: the mod revision of each object, at its number modulo their count.
    private var revisions: [[Int64]]
    private var filled = 0
    /// By resource: the writes of the load that were begun, and those that are due by its rate.
    private var begun = Resource.allCases.map { _ in 0 }
    private var due = Resource.allCases.map { _ in 0.0 }
    private var lease: (id: Int64, end: MonotonicTime, events: Int)?
    /// Writes that found another revision than the one that was seen last.
    package private(set) var conflicts = 0

    package init(_ profile: NodeProfile, eventTTL: Duration, clients: Int, seed: UInt64) {
        self.profile = profile
        self.eventTTL = eventTTL
        values = Resource.allCases.map {
            Values(size: .fixed($0.valueSize), content: .kubernetes, seed: seed &+ UInt64($0.rawValue))
        }
        operations = Array(repeating: Operation(), count: clients)
        // A new Pod must not share its place with one whose deletion is under way.
        revisions = [profile.nodes, profile.nodes, 2 * profile.pods, 1].map { Array(repeating: 0, count: $0) }
    }

    package func begin(_ client: Int, _ request: inout [UInt8]) -> Method {
        operations[client] = filled < profile.objectCount ? nextCreation() : nextWrite()
        guard operations[client].resource == .event, !hasLeaseForEvent() else {
            return write(operations[client], &request)
        }
        operations[client].isGranting = true
        request.appendField(1, (eventTTL + min(Self.leaseReuse, eventTTL / 20)).components.seconds)
        return .leaseGrant
    }

    private func nextCreation() -> Operation {
        defer { filled += 1 }
        if filled >= 2 * profile.nodes {
            return Operation(resource: .pod, number: filled - 2 * profile.nodes)
        }
        return Operation(resource: filled < profile.nodes ? .lease : .node, number: filled % profile.nodes)
    }

    /// The write of the resource that is furthest behind its rate.
    private func nextWrite() -> Operation {
        let rate = profile.rate
        var resource = Resource.lease
        for each in Resource.allCases where profile.rate(of: each) > 0 {
            due[each.rawValue] += profile.rate(of: each) / rate
            if due[each.rawValue] > due[resource.rawValue] { resource = each }
        }
        due[resource.rawValue] -= 1
        let count = begun[resource.rawValue]
        begun[resource.rawValue] += 1
        return switch resource {
        case .lease, .node: Operation(resource: resource, number: count % profile.nodes, change: .update)
        case .pod: podWrite(count)
        case .event: Operation(resource: .event, number: count)
        }
    }

    /// Each new Pod is updated once a second, and the oldest Pod is deleted for it.
    private func podWrite(_ count: Int) -> Operation {
        let (turn, step) = count.quotientAndRemainder(dividingBy: NodeProfile.writesPerPod)
        if step == NodeProfile.writesPerPod - 1 {
            return Operation(resource: .pod, number: turn, change: .delete)
        }
        let perSecond = max(1, min(Int(profile.newPods), profile.pods / NodeProfile.writesPerPod))
        return Operation(
            resource: .pod, number: profile.pods + turn - step * perSecond,
            change: step == 0 ? .create : .update)
    }

    /// Counts an Event for the present lease, unless it needs a new one. Others go on with the old lease
    /// while that is granted.
    private func hasLeaseForEvent() -> Bool {
        guard let (id, end, events) = lease else { return false }
        let isUsedUp = events >= Self.eventsPerLease || MonotonicTime.now() >= end
        lease = isUsedUp ? newLease(id) : (id, end, events + 1)
        return !isUsedUp
    }

    private func newLease(_ id: Int64) -> (id: Int64, end: MonotonicTime, events: Int) {
        (id, MonotonicTime.now() + min(Self.leaseReuse, eventTTL / 20), 1)
    }

    private func write(_ operation: Operation, _ request: inout [UInt8]) -> Method {
        let kind = operation.resource.rawValue
        GuardedWrite.request(
            profile.key(operation.resource, operation.number),
            operation.change == .delete ? nil : values[kind].draw(),
            lease: operation.resource == .event ? lease?.id ?? 0 : 0,
            ifAt: operation.change == .create ? 0 : revisions[kind][place(of: operation)], into: &request)
        return .txn
    }

    private func place(of operation: Operation) -> Int {
        operation.number % revisions[operation.resource.rawValue].count
    }

    package func answer(_ client: Int, _ bytes: borrowing RawSpan) {
        let operation = operations[client]
        if operation.isGranting {
            if let response = try? Fields(decoding: bytes) { lease = newLease(response.number(2)) }
        } else if let write = GuardedWrite(response: bytes) {
            revisions[operation.resource.rawValue][place(of: operation)] = write.revision
            if !write.hasSucceeded { conflicts += 1 }
            // An apiserver gives up where the object exists already, or no longer.
            operations[client].hasConflict =
                !write.hasSucceeded && operation.change != .create && write.revision != 0
        }
    }

    package func proceed(_ client: Int, _ request: inout [UInt8]) -> Step {
        let operation = operations[client]
        guard operation.isGranting || operation.hasConflict else {
            return .done(kind: operation.resource.rawValue)
        }
        operations[client].isGranting = false
        return .ask(write(operation, &request))
    }
}
