/// Changes a large value without copying it, while readers keep some of its earlier versions.
///
/// Swift would copy a collection for each change as long as a reader has the version before. So the change
/// goes to a version that its readers have dropped, together with the changes which that one has missed.
struct Recycler<Value: Sendable, Change> {
    /// It changes only while the recycler has the one reference to it, so any task may read it.
    final class Version: @unchecked Sendable {
        fileprivate(set) var value: Value

        fileprivate init(_ value: Value) { self.value = value }
    }

    /// A version that has missed more steps is forgotten. A reader that keeps more pays for copies.
    private static var stepsMax: Int { 16 }

    private(set) var newest: Version
    /// Earlier versions, the oldest first, each with the steps that it has missed.
    private var spares: [(version: Version, missed: [[Change]])] = []
    private let apply: (Change, inout Value) -> Void
    /// How often no earlier version was free.
    private(set) var copyCount = 0

    init(_ value: Value, apply: @escaping (Change, inout Value) -> Void) {
        newest = Version(value)
        self.apply = apply
    }

    /// The newest version is never the one that is changed: a reader may have kept its value alone.
    mutating func advance(by step: [Change]) {
        var (version, missed) = (Version(newest.value), [[Change]]())
        if let free = spares.indices.last(where: { isKnownUniquelyReferenced(&spares[$0].version) }) {
            (version, missed) = spares.remove(at: free)
        } else {
            copyCount += 1
        }
        for change in (missed + [step]).joined() { apply(change, &version.value) }
        spares.append((newest, []))
        spares.removeAll { $0.missed.count == Self.stepsMax }
        for place in spares.indices { spares[place].missed.append(step) }
        newest = version
    }
}
