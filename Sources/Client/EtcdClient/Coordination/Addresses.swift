import FoundationEssentials

/// The sorted addresses of a service after each revision. Only the values that have changed are decoded.
struct Addresses: AsyncSequence, Sendable {
    struct AsyncIterator: AsyncIteratorProtocol {
        /// The address that a key had, and the one that it has.
        typealias Change = (old: String?, new: String?)

        private var follower: RangeFollower
        private var byKey: [Bytes: String] = [:]
        private(set) var sorted = Recycler([], apply: Self.apply)

        fileprivate init(_ follower: RangeFollower) { self.follower = follower }

        mutating func next(
            isolation actor: isolated (any Actor)? = #isolation
        ) async throws(EtcdError) -> [String]? {
            switch try await follower.next() {
            case .keys(let found):
                byKey = [:]
                for stored in found { _ = note(stored) }
                sorted = Recycler(byKey.values.sorted(), apply: Self.apply)
            case .revision(_, let events):
                let step = events.map { note($0.keyValue) }
                sorted.advance(by: step)
            }
            return sorted.newest.value
        }

        /// A deleted key has an empty value, which is no address.
        private mutating func note(_ stored: KeyValue) -> Change {
            let address = try? JSONDecoder().decode(RegisteredEndpoint.self, from: Data(stored.value)).address
            defer { byKey[stored.key] = address }
            return (byKey[stored.key], address)
        }

        private static func apply(_ change: Change, to sorted: inout [String]) {
            if let old = change.old { sorted.remove(at: sorted.count(before: old)) }
            if let new = change.new { sorted.insert(new, at: sorted.count(before: new)) }
        }
    }

    let client: Client
    let service: String

    func makeAsyncIterator() -> AsyncIterator { AsyncIterator(RangeFollower(client, .prefix("\(service)/"))) }
}

extension [String] {
    /// A binary search in a sorted array.
    fileprivate func count(before text: String) -> Int {
        var places = indices
        while !places.isEmpty {
            let middle = places.lowerBound + places.count / 2
            places = self[middle] < text ? middle + 1..<places.upperBound : places.lowerBound..<middle
        }
        return places.lowerBound
    }
}
