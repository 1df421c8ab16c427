import Raft

/// The values of a load: pieces of one seeded text, so that a value costs a copy.
package struct Values {
    /// What the bytes are like.
    package enum Content: String, CaseIterable, Sendable {
        /// The text is random and 4096 bytes longer than a value, so that large values overlap.
        case random
        /// Values follow each other in a long text that compresses like Pods (Benchmarks/README.md).
        case kubernetes
        /// Values follow each other in a long random text, so that no compression shrinks them.
        case encrypted
    }

    package var size = SizeDistribution.fixed(8)
    private let text: [UInt8]
    private var chance: SeededGenerator
    /// Where the next value begins; nil if that is drawn.
    private var next: Int?

    /// The number of places at which a value like those of Kubernetes may begin. It is prime, so that values
    /// of one size begin at each of them before one comes again.
    private static let placeCount = 1_048_573

    package init(size: SizeDistribution, content: Content = .random, seed: UInt64) {
        var chance = SeededGenerator(seed: seed &+ 1)
        switch content {
        case .random: text = Self.randomText(size.largest + 4096, &chance)
        case .kubernetes:
            text = Self.objects(size.largest + Self.placeCount, &chance)
            next = 0
        case .encrypted:
            text = Self.randomText(size.largest + Self.placeCount, &chance)
            next = 0
        }
        self.size = size
        self.chance = chance
    }

    /// A value: a slice of the text.
    package mutating func draw() -> ArraySlice<UInt8> {
        let size = size.draw(&chance)
        let start = next ?? Int(chance.below(UInt64(text.count - size)))
        if next != nil { next = (start + size) % Self.placeCount }
        return text[start..<start + size]
    }

    private static func randomText(_ count: Int, _ chance: inout SeededGenerator) -> [UInt8] {
        var text: [UInt8] = []
        text.reserveCapacity(count + 8)
        while text.count < count {
            unsafe withUnsafeBytes(of: chance.next()) { unsafe text.append(contentsOf: $0) }
        }
        return text
    }

    /// Objects of about 3,800 bytes. All have the same fields, whose names recur within an object, and behind
    /// every eighth field an id of their own.
    private static func objects(_ count: Int, _ chance: inout SeededGenerator) -> [UInt8] {
        var names = [[UInt8]](repeating: [], count: 160)
        for name in names.indices {
            let length: UInt64 = 4 + chance.below(9)
            for _ in 0..<length { names[name].append(UInt8(ascii: "a") + UInt8(chance.below(26))) }
            names[name].append(UInt8(ascii: ":"))
        }
        var stretches = [[UInt8]](repeating: [], count: 48)
        for field in 0..<(8 * stretches.count) {
            stretches[field / 8] += names[Int(chance.below(UInt64(names.count)))]
        }
        var text: [UInt8] = []
        while text.count < count {
            for stretch in stretches {
                text += stretch
                text += String(chance.next() >> 32, radix: 16).utf8
            }
        }
        return text
    }
}
