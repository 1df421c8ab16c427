extension StateSource {
    /// The bytes that a database of this state takes at most. This reads all records.
    ///
    /// LMDB keeps a record of up to half a page in a leaf, and gives a larger value whole pages. A leaf that
    /// is filled in the order of the keys passes its last record on when it is split.
    package func databaseSizeMax() throws(TransferError) -> UInt64 {
        let (page, pageHeader, nodeHeader) = (4096, 16, 12)
        let leafShare = { (node: Int) in page / max(1, (page - pageHeader) / node - 1) + 1 }
        var size = 0
        try forEach { _, key, value in
            let node = nodeHeader + key.byteCount
            if node + value.byteCount <= (page - pageHeader) / 2 {
                size += leafShare(node + value.byteCount)
            } else {
                size += leafShare(node + 8) + (pageHeader + value.byteCount + page - 1) / page * page
            }
            return true
        }
        // Branch pages, and pages that later transactions have replaced.
        return UInt64(size + size / 32)
    }
}
