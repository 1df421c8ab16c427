/// Stops the process when the state of the member contradicts itself, printing the numbers an operator needs:
/// going on would store the contradiction, and answer from it.
///
/// A release build drops the text of a `precondition`, but keeps this one. It costs one branch.
@inline(__always)
package func storedInvariant(_ holds: Bool, _ message: @autoclosure () -> String) {
    if !holds { violated(message()) }
}

@inline(never)
private func violated(_ message: String) -> Never {
    fatalError(
        "The stored state of this member contradicts itself, so it stopped before it could answer from it. "
            + message + " Keep its log and its data directory, and report both. Start it again; if it "
            + "stops again, replace it by a new member.")
}
