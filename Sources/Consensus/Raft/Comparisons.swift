// The standard library derives these operators, but other modules then call them through witness tables,
// some twenty times for a Put. Written out, each is one instruction.

extension Term {
    package static func != (a: Term, b: Term) -> Bool { a.rawValue != b.rawValue }
}

extension LogIndex {
    package static func != (a: LogIndex, b: LogIndex) -> Bool { a.rawValue != b.rawValue }
    package static func <= (a: LogIndex, b: LogIndex) -> Bool { a.rawValue <= b.rawValue }
    package static func >= (a: LogIndex, b: LogIndex) -> Bool { a.rawValue >= b.rawValue }
    package static func > (a: LogIndex, b: LogIndex) -> Bool { a.rawValue > b.rawValue }
}

extension Node.Role {
    package static func != (a: Node.Role, b: Node.Role) -> Bool { !(a == b) }
}
