import Backend

extension StateSource {
    /// The bytes that a database of this state takes at most. This reads all records.
    package func databaseSizeMax() throws(TransferError) -> UInt64 {
        var estimate = SizeEstimate()
        try forEach { bucket, key, value in
            estimate.add(bucket, keySize: key.byteCount, valueSize: value.byteCount)
            return true
        }
        return UInt64(estimate.bytes)
    }
}
