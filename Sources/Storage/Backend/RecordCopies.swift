/// Copies of consecutive records, which outlast the transaction that has read them.
struct RecordCopies {
    private struct Slot {
        let keySize: UInt32
        /// Of a value only the beginning, or nothing, may be copied.
        let copiedSize: UInt32
        let valueSize: UInt32
        let checksum: UInt32
    }

    private var slots: [Slot] = []
    private var bytes: [UInt8] = []
    private var lastKeyPlace = 0..<0

    var count: Int { slots.count }
    var size: Int { bytes.count }
    var lastKey: [UInt8] { Array(bytes[lastKeyPlace]) }

    mutating func append(_ record: StoredRecord, valueSize: Int, hasValue: Bool = true) {
        let (key, value, checksum) = unsafe (record.key, hasValue ? record.value : .empty, record.checksum)
        slots.append(
            Slot(
                keySize: UInt32(key.count), copiedSize: UInt32(value.count), valueSize: UInt32(valueSize),
                checksum: checksum))
        lastKeyPlace = bytes.count..<(bytes.count + key.count)
        unsafe bytes.append(contentsOf: key)
        unsafe bytes.append(contentsOf: value)
    }

    mutating func removeAll() {
        slots.removeAll(keepingCapacity: true)
        bytes.removeAll(keepingCapacity: true)
        lastKeyPlace = 0..<0
    }

    /// Calls `body` with each record until it returns false, and returns whether it never did.
    func forEach(_ body: HeldRecords.Visitor) -> Bool {
        // The spans lie within the array, and end with the calls.
        unsafe bytes.withUnsafeBytes { buffer in
            let all = unsafe RawSpan(_unsafeBytes: buffer)
            var start = 0
            for slot in slots {
                let middle = start + Int(slot.keySize)
                let end = middle + Int(slot.copiedSize)
                let (key, value) = (start..<middle, middle..<end)
                guard body(all.extracting(key), all.extracting(value), Int(slot.valueSize), slot.checksum)
                else { return false }
                start = end
            }
            return true
        }
    }
}
