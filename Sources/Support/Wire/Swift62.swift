// What Swift 6.2 lacks. Debian packages that release, and the programs for arm64 are built with it.
//
// It also destroys a property twice when the initializer of a noncopyable struct throws after setting that.
// Its verifier then stops the build. Set the properties after the last `try`, or in another initializer.
#if !compiler(>=6.3)
    extension Array where Element: BitwiseCopyable {
        /// Appends what `body` puts into room for `count` elements. Unlike Swift 6.3, it zeroes that first.
        @inlinable package mutating func append<Failure: Error>(
            addingCapacity count: Int,
            initializingWith body: (inout OutputSpan<Element>) throws(Failure) -> Void
        ) throws(Failure) {
            let start = self.count
            var used = 0
            // The elements are integers, or tuples of them.
            let zero = unsafe withUnsafeTemporaryAllocation(of: Element.self, capacity: 1) { one in
                unsafe UnsafeMutableRawBufferPointer(one).initializeMemory(as: UInt8.self, repeating: 0)
                return unsafe one[0]
            }
            append(contentsOf: repeatElement(zero, count: count))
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
