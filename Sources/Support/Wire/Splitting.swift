extension StringProtocol {
    /// The parts between these ASCII characters that are not empty. It is many times faster than `split`,
    /// which looks for the borders of characters, and so is for the files that the kernel writes.
    @inlinable package func parts(between separators: Unicode.Scalar...) -> [String] {
        let separators = separators.map(UInt8.init(ascii:))
        return Array(utf8).split(whereSeparator: separators.contains).map {
            String(decoding: $0, as: UTF8.self)
        }
    }
}
