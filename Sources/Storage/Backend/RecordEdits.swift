/// Records of bucket `key` that are to be stored or removed (`WriteTransaction.apply`). It is quickest to
/// name many, in the order of their keys, which have 1 to 511 bytes.
@safe package struct RecordEdits {
    @unsafe struct Edit {
        let key: UnsafeRawBufferPointer
        /// Nil removes.
        let value: UnsafeRawBufferPointer?
    }

    private(set) var edits: [Edit] = unsafe []
    private let arena = Arena()

    package init() {}

    /// The value is not copied: it must stay where it is until the edits are applied.
    package mutating func put(_ key: UnsafeRawBufferPointer, borrowing value: UnsafeRawBufferPointer) {
        unsafe edits.append(Edit(key: arena.copy(key), value: value))
    }

    mutating func put(_ key: UnsafeRawBufferPointer, copying value: UnsafeRawBufferPointer) {
        unsafe put(key, borrowing: arena.copy(value))
    }

    package mutating func put(_ key: [UInt8], _ value: [UInt8]) {
        let value = unsafe value.withUnsafeBytes { unsafe arena.copy($0) }
        unsafe key.withUnsafeBytes { unsafe put($0, borrowing: value) }
    }

    package mutating func delete(_ key: UnsafeRawBufferPointer) {
        unsafe edits.append(Edit(key: arena.copy(key), value: nil))
    }
}
