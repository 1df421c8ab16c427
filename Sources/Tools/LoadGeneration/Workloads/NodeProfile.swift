import Invariants

/// The keys of a Kubernetes cluster with so many nodes, and the rates at which they are written.
package struct NodeProfile {
    /// The kinds of objects, each under a prefix of its own.
    package enum Resource: Int, CaseIterable {
        case lease, node, pod, event

        var folder: String { ["leases/kube-node-lease/", "minions/", "pods/", "events/"][rawValue] }
        var valueSize: Int { [485, 4096, 10_240, 700][rawValue] }
    }

    /// A Pod is created, updated six times and deleted.
    package static let writesPerPod = 8
    private static let eventsPerPod = 5

    /// What all keys begin with; ends with a slash.
    package let prefix: [UInt8]
    let nodes: Int
    let pods: Int
    /// Pods that replace others in each second.
    let newPods: Double

    package init(prefix: String, nodes: Int, pods: Int, newPods: Double) {
        invariant(nodes > 0, "A cluster needs at least one node.")
        invariant(newPods == 0 || pods >= Self.writesPerPod, "Too few Pods are there to replace some.")
        self.prefix = Array((prefix.hasSuffix("/") ? prefix : prefix + "/").utf8)
        self.nodes = nodes
        self.pods = pods
        self.newPods = newPods
    }

    /// The objects that are there before the load.
    package var objectCount: Int { 2 * nodes + pods }

    /// Writes per second, of all resources.
    package var rate: Double { Resource.allCases.map(rate(of:)).reduce(0, +) }

    /// A kubelet renews its lease every 10 s, and reports a status that has not changed every 5 minutes.
    func rate(of resource: Resource) -> Double {
        switch resource {
        case .lease: Double(nodes) / 10
        case .node: Double(nodes) / 300
        case .pod: newPods * Double(Self.writesPerPod)
        case .event: newPods * Double(Self.eventsPerPod)
        }
    }

    /// All keys of a resource.
    func range(of resource: Resource) -> RangeOptions {
        var range = RangeOptions()
        range.key = prefix + Array(resource.folder.utf8)
        range.end = RangeOptions.end(ofPrefix: range.key)
        return range
    }

    /// The key of an object, counted from 0. Pods and Events are spread over 50 namespaces.
    func key(_ resource: Resource, _ number: Int) -> [UInt8] {
        let name =
            switch resource {
            case .lease, .node: "node-\(number)"
            case .pod, .event: "namespace-\(number % 50)/pod-\(number)"
            }
        return prefix + Array((resource.folder + name).utf8)
    }
}
