/// The place of a change in the history of the store. `main` counts the writes (the first is 2), and `sub`
/// the changes within a write from 0.
package struct Revision: Comparable, Hashable, Sendable {
    package var main: Int64
    package var sub: Int64

    package init(main: Int64, sub: Int64 = 0) {
        self.main = main
        self.sub = sub
    }

    package static func < (a: Revision, b: Revision) -> Bool { (a.main, a.sub) < (b.main, b.sub) }
}
