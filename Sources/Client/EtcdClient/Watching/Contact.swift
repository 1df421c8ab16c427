import Synchronization

/// Whether a member serves a watch at this moment. The watch sets it, and any thread may ask.
final class Contact: Sendable {
    private let lost = Atomic(false)

    var isLost: Bool {
        get { lost.load(ordering: .relaxed) }
        set { lost.store(newValue, ordering: .relaxed) }
    }
}
