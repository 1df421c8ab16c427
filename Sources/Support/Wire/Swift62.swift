// What Swift 6.2 lacks. Debian packages that release, and the programs for arm64 are built with it.
#if !compiler(>=6.3)
    extension Array where Element: FixedWidthInteger {
        /// Appends what `body` puts into room for `count` elements. Unlike Swift 6.3, it zeroes that first.
        @inlinable package mutating func append<Failure: Error>(
            addingCapacity count: Int,
            initializingWith body: (inout OutputSpan<Element>) throws(Failure) -> Void
        ) throws(Failure) {
            let start = self.count
            var used = 0
            append(contentsOf: repeatElement(0, count: count))
            defer { removeLast(count - used) }
            // The span lies within the array, and ends with the closure.
            try unsafe withUnsafeMutableBufferPointer { all throws(Failure) in
                let room = unsafe UnsafeMutableBufferPointer(rebasing: all[start...])
                var span = unsafe OutputSpan(buffer: room, initializedCount: 0)
                try body(&span)
                used = unsafe span.finalize(for: room)
            }
        }
    }
#endif
