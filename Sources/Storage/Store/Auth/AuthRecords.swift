import Wire

/// A user as bucket authUsers keeps it under its name: authpb.User {1 name, 2 password, 3 roles, 4 options}.
///
/// Names are bytes: texts that only look alike are different users.
package struct AuthUser: Sendable, Equatable {
    package var name: [UInt8]
    /// A bcrypt hash; empty when no password opens the door.
    package var password: [UInt8] = []
    /// Ascending.
    package var roles: [[UInt8]] = []
    /// UserAddOptions {1 no_password}; nil for users of etcd before 3.4, which wrote none.
    package var hasNoPassword: Bool?

    init(name: [UInt8]) { self.name = name }

    /// Nil for bytes that are no user.
    init?(decoding bytes: [UInt8]) {
        guard let fields = try? Fields(decoding: bytes) else { return nil }
        name = fields.bytes(1)
        password = fields.bytes(2)
        roles = fields.all(3)
        if fields.has(4) { hasNoPassword = (fields.message(4)?.number(1) ?? 0) != 0 }
    }

    var encoded: [UInt8] {
        var bytes: [UInt8] = []
        bytes.appendPresent(1, name)
        bytes.appendPresent(2, password)
        for role in roles { bytes.appendField(3, always: role) }
        if let hasNoPassword {
            var options: [UInt8] = []
            options.appendField(1, hasNoPassword)
            bytes.appendField(4, always: options)
        }
        return bytes
    }
}

/// A role as bucket authRoles keeps it under its name: authpb.Role {1 name, 2 keyPermission}.
package struct AuthRole: Sendable, Equatable {
    package var name: [UInt8]
    /// Ascending by key; those of one key in the order they were granted.
    package private(set) var permissions: [AuthPermission] = []
    /// The fields of `permissions`, and the size of each. A change of one permission encodes only that.
    private var fields: [UInt8] = []
    private var fieldSizes: [Int] = []

    init(name: [UInt8]) { self.name = name }

    /// Nil for bytes that are no role.
    init?(decoding bytes: [UInt8]) {
        guard let fields = try? Fields(decoding: bytes) else { return nil }
        name = fields.bytes(1)
        let all = fields.all(2)
        let decoded = all.compactMap { try? Fields(decoding: $0) }
        guard decoded.count == all.count else { return nil }
        replace(0..<0, with: decoded.map(AuthPermission.init))
    }

    var encoded: [UInt8] {
        var bytes: [UInt8] = []
        bytes.appendPresent(1, name)
        return bytes + fields
    }

    mutating func grant(_ permission: AuthPermission) {
        let same = places(of: permission.key)
        if let first = same.first, permissions[first].rangeEnd == permission.rangeEnd {
            replace(first..<first + 1, with: [permission])
        } else {
            replace(same.upperBound..<same.upperBound, with: [permission])
        }
    }

    /// False if there is no permission for exactly this range.
    mutating func revoke(_ key: [UInt8], _ rangeEnd: [UInt8]) -> Bool {
        let same = places(of: key)
        let others = permissions[same].filter { $0.rangeEnd != rangeEnd }
        replace(same, with: others)
        return others.count < same.count
    }

    private mutating func replace(_ places: Range<Int>, with new: [AuthPermission]) {
        let encoded = new.map { permission in
            var field: [UInt8] = []
            field.appendField(2, always: permission.encoded)
            return field
        }
        let end = fields.count - fieldSizes[places.upperBound...].reduce(0, +)
        fields.replaceSubrange(end - fieldSizes[places].reduce(0, +)..<end, with: Array(encoded.joined()))
        fieldSizes.replaceSubrange(places, with: encoded.map(\.count))
        permissions.replaceSubrange(places, with: new)
    }

    /// Where the permissions of a key are, or would be.
    private func places(of key: [UInt8]) -> Range<Int> {
        func count(while isBefore: ([UInt8]) -> Bool) -> Int {
            var (low, high) = (0, permissions.count)
            while low < high {
                let middle = (low + high) / 2
                if isBefore(permissions[middle].key) { low = middle + 1 } else { high = middle }
            }
            return low
        }
        return count { $0.lexicographicallyPrecedes(key) }..<count { !key.lexicographicallyPrecedes($0) }
    }
}

/// What a role may do with a range of keys: authpb.Permission {1 permType, 2 key, 3 range_end}.
package struct AuthPermission: Sendable, Equatable {
    private static let read: UInt64 = 0
    private static let write: UInt64 = 1
    private static let readWrite: UInt64 = 2

    /// As sent; numbers without a meaning permit nothing.
    var type: UInt64
    var key: [UInt8]
    /// The end convention of RangeRequest.
    var rangeEnd: [UInt8]

    static let everything = AuthPermission(type: readWrite, key: [], rangeEnd: [0])

    private init(type: UInt64, key: [UInt8], rangeEnd: [UInt8]) {
        (self.type, self.key, self.rangeEnd) = (type, key, rangeEnd)
    }

    init(_ fields: Fields) {
        type = UInt64(bitPattern: fields.number(1))
        key = fields.bytes(2)
        rangeEnd = fields.bytes(3)
    }

    var mayRead: Bool { type == Self.read || type == Self.readWrite }
    var mayWrite: Bool { type == Self.write || type == Self.readWrite }

    /// A key, and no end, one above it, or the open end.
    var isValid: Bool {
        !key.isEmpty
            && (rangeEnd.isEmpty || rangeEnd == KeyInterval.openEnd
                || key.lexicographicallyPrecedes(rangeEnd))
    }

    var encoded: [UInt8] {
        var bytes: [UInt8] = []
        bytes.appendField(1, type)
        bytes.appendPresent(2, key)
        bytes.appendPresent(3, rangeEnd)
        return bytes
    }
}

extension [UInt8] {
    /// A bytes or string field, left out when empty (proto3).
    fileprivate mutating func appendPresent(_ number: Int, _ bytes: [UInt8]) {
        if !bytes.isEmpty { appendField(number, always: bytes) }
    }
}
