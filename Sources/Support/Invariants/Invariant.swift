/// Ends the process with `message` unless the condition holds. The message is a sentence that says what is
/// wrong.
///
/// It takes the place of `precondition`, whose text an optimised build drops. It costs one branch.
@inlinable @inline(__always)
package func invariant(
    _ holds: Bool, _ message: @autoclosure () -> String, file: StaticString = #fileID, line: UInt = #line
) {
    if _slowPath(!holds) { violated(message(), file: file, line: line) }
}

@usableFromInline @inline(never)
package func violated(_ message: String, file: StaticString, line: UInt) -> Never {
    fatalError(message, file: file, line: line)
}
