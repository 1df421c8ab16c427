/// Stops the process when an invariant does not hold, and prints the numbers that an operator needs.
///
/// A release build drops the text of a `precondition`, but keeps this one. It costs one branch.
@inline(__always)
func invariant(_ holds: Bool, _ message: @autoclosure () -> String) {
    if !holds { violated(message()) }
}

@inline(never)
private func violated(_ message: String) -> Never {
    fatalError(
        "The Raft state of this member contradicts itself, so it stopped before it could lose entries. "
            + message + " Keep its log and its data directory, and report both. Start it again; if it "
            + "stops again, replace it by a new member.")
}
