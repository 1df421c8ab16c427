import CPlatform

/// Where one server of a service is, as the DNS of its domain says (SRV, RFC 2782).
package struct ServiceRecord: Sendable, Equatable {
    package var target: String
    package var port: UInt16
    /// Those with lower numbers are asked first.
    package var priority: UInt16

    package init(target: String, port: UInt16, priority: UInt16 = 0) {
        self.target = target
        self.port = port
        self.priority = priority
    }

    private static let recordsMax = 256

    /// Asks the name servers of the system, also in the domains of the search list, and waits for them; none
    /// for a name without such records, nil when there are none and a server has failed.
    package static func find(_ name: String) -> [ServiceRecord]? {
        var hasFailed = false
        for candidate in SearchList.system.candidates(for: name) {
            guard let records = ask(candidate, isService: true) else {
                hasFailed = true
                continue
            }
            if records.isEmpty { continue }
            return records.sorted { ($0.priority, $0.target, $0.port) < ($1.priority, $1.target, $1.port) }
        }
        return hasFailed ? nil : []
    }

    /// The SRV or PTR records of exactly this name, or nil without an answer.
    static func ask(_ name: String, isService: Bool) -> [ServiceRecord]? {
        var found = [platform_service](repeating: platform_service(), count: recordsMax)
        let count = unsafe platform_find_records(name, isService, &found, Int32(recordsMax))
        if count < 0 { return nil }
        let records = found.prefix(Int(count)).map { record in
            // The target is a zero-terminated array inside the record.
            let target = unsafe withUnsafeBytes(of: record.target) { bytes in
                unsafe String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            return ServiceRecord(target: target, port: record.port, priority: record.priority)
        }
        // A label that contains a dot comes escaped, and would match the wildcard of another domain.
        return records.filter { record in
            !record.target.isEmpty
                && record.target.allSatisfy { $0.isLetter || $0.isNumber || "-_.".contains($0) }
        }
    }
}
