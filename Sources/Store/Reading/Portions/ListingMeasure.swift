import MVCC

/// Sums up the pairs of a listing, so that a second walk can be seen to find the same ones.
struct PairTally: Equatable {
    private(set) var pairs = 0
    /// Their bytes in the answer.
    private(set) var bytes = 0
    private var checksum: Int64 = 0

    mutating func add(_ portion: RangeAnswer) throws(MVCCError) {
        pairs += portion.length
        bytes += try portion.bodySize()
        for position in 0..<portion.length {
            let match = portion.selection.matches[position]
            // A checksum may overflow.
            let mixed = (match.modRevision &* 0x1e37_79b9_7f4a_7c15) &+ Int64(match.modSub)
            checksum &+= (mixed ^ mixed >> 29) &* 0x3f58_476d_1ce4_e5b9
        }
    }
}

/// A listing whose size is known.
struct MeasuredListing {
    let listing: Listing
    var tally = PairTally()
    /// The fields of the pairs, if they are few enough to be kept.
    var copy: [UInt8]? = []
    /// The fields `more` and `count` of a Range.
    var tail: [UInt8] = []

    /// Its pairs from the first one on.
    func source(_ pin: ReadPin, _ room: SortRoom) -> any PairSource {
        guard let sorting = Sorting(listing.query) else {
            return RangeScan(listing, pin, wantsKeys: listing.query.keysOnly)
        }
        return RangeSort(listing, by: sorting, pairs: tally.pairs, pin, room)
    }
}

/// Finds the size of a listing, which gRPC sends before the first pair. The order of the pairs matters for
/// that only if a limit cuts some off, so only then are they sorted here.
struct ListingMeasure {
    private(set) var result: MeasuredListing
    private(set) var isDone = false
    private let scan: RangeScan
    private var sort: RangeSort?
    private let sorting: Sorting?
    private let copiedBytesMax: Int

    init(_ listing: Listing, _ pin: ReadPin, copiedBytesMax: Int) {
        result = MeasuredListing(listing: listing)
        scan = RangeScan(listing, pin, wantsKeys: listing.query.keysOnly)
        sorting = Sorting(listing.query)
        self.copiedBytesMax = copiedBytesMax
    }

    /// Does one portion.
    mutating func advance(_ work: inout Int, _ pin: ReadPin, _ room: SortRoom) throws(MVCCError) {
        let source: any PairSource = sort ?? scan
        if let portion = try source.next(&work) {
            defer { portion.release() }
            try result.tally.add(portion)
            let isInOrder = sorting == nil || sort != nil
            if !isInOrder || result.tally.bytes > copiedBytesMax { result.copy = nil }
            if var copy = result.copy.take() {
                try portion.append(to: &copy)
                result.copy = copy
            }
        }
        guard source.isDone else { return }
        let (listing, limit) = (result.listing, result.listing.query.limit)
        if let sorting, sort == nil, limit > 0, result.tally.pairs > limit {
            result = MeasuredListing(listing: listing)
            sort = RangeSort(listing, by: sorting, pairs: Int(limit), pin, room)
            return
        }
        isDone = true
        if listing.previousField == nil { result.tail = scan.tail(isCut: sort != nil) }
    }
}
