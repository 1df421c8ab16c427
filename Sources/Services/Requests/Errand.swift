/// Work for one call that takes too long for an event loop (`LongRequests`). It equals only itself.
package final class Errand: Sendable, Hashable {
    let run: @Sendable () -> Void

    package init(_ run: @escaping @Sendable () -> Void) { self.run = run }

    package static func == (a: Errand, b: Errand) -> Bool { a === b }
    package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
