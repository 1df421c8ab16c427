/// The policies under which a certificate was issued, and what it demands of the policies below it (RFC 5280
/// sections 4.2.1.4, 5, 11 and 14).
struct Policies {
    /// The bytes of an object identifier. Those of policies may hold numbers of any size.
    private typealias Policy = ArraySlice<UInt8>

    private var asserted: Set<Policy> = []
    /// For a policy of the issuer, the policies below this certificate that stand for it.
    private var mappings: [Policy: Set<Policy>] = [:]
    private var limits = Limits()

    /// anyPolicy, 2.5.29.32.0.
    private static let any: Policy = [0x55, 0x1d, 0x20, 0]

    /// After how many further certificates a policy is required, mappings end, and anyPolicy ends.
    private struct Limits {
        var explicit = Int.max
        var mapping = Int.max
        var any = Int.max

        mutating func pass(_ certificate: Certificate) {
            let (own, step) = (certificate.extensions.policies.limits, certificate.isSelfIssued ? 0 : 1)
            explicit = min(max(explicit - step, 0), own.explicit)
            mapping = min(max(mapping - step, 0), own.mapping)
            any = min(max(any - step, 0), own.any)
        }
    }

    /// Reads an extension. Returns false if it is not about policies.
    mutating func read(_ identifier: String, _ value: inout DER) throws(CertificateError) -> Bool {
        func limit(_ count: Int?) -> Int { count.flatMap { $0 < 0 ? nil : $0 } ?? .max }
        switch identifier {
        case "2.5.29.32":
            for var entry in try value.read(DER.Tag.sequence).all(DER.Tag.sequence) {
                let policy = try entry.read(DER.Tag.identifier).bytes
                guard let last = policy.last, last < 0x80, asserted.insert(policy).inserted else {
                    throw value.malformed
                }
            }
        case "2.5.29.33":
            for var entry in try value.read(DER.Tag.sequence).all(DER.Tag.sequence) {
                let policy = try entry.read(DER.Tag.identifier).bytes
                mappings[policy, default: []].insert(try entry.read(DER.Tag.identifier).bytes)
            }
        case "2.5.29.36":
            var fields = try value.read(DER.Tag.sequence)
            limits.explicit = limit(try fields.integer(DER.Tag.field(0)))
            limits.mapping = limit(try fields.integer(DER.Tag.field(1)))
        case "2.5.29.54":
            guard let count = try value.integer() else { throw value.malformed }
            limits.any = limit(count)
        default: return false
        }
        return true
    }

    /// Whether a chain, which begins with the leaf, has a policy wherever one is required (RFC 5280 section
    /// 6.1). No particular policy is asked for, so the lowest level of the policy tree is all that matters.
    static func areValid(_ chain: [Certificate]) -> Bool {
        guard let leaf = chain.first, chain.count > 1 else { return true }
        var limits = Limits()
        // The policies that the next certificate can continue.
        var expected: Set<Policy> = [any]
        // Go looks at no mapping from the first certificate on that has no policy.
        var hasTree = true
        for certificate in chain.dropFirst().dropLast().reversed() {
            let own = certificate.extensions.policies
            let valid = own.continuing(expected, allowsAny: limits.any > 0 || certificate.isSelfIssued)
            if valid.isEmpty, limits.explicit == 0 { return false }
            expected = valid.subtracting(own.mappings.keys)
            hasTree = hasTree && !own.asserted.isEmpty
            for (policy, successors) in own.mappings where hasTree && limits.mapping > 0 {
                if policy == any || successors.contains(any) { return false }
                if valid.contains(policy) || valid.contains(any) { expected.formUnion(successors) }
            }
            limits.pass(certificate)
        }
        let own = leaf.extensions.policies
        let isRequired = limits.explicit <= 1 || own.limits.explicit == 0
        return !isRequired || !own.continuing(expected, allowsAny: limits.any > 0).isEmpty
    }

    /// The policies that are valid down to this certificate.
    private func continuing(_ expected: Set<Policy>, allowsAny: Bool) -> Set<Policy> {
        let named = asserted.filter {
            $0 != Self.any && (expected.contains($0) || expected.contains(Self.any))
        }
        return allowsAny && asserted.contains(Self.any) ? named.union(expected) : named
    }
}
