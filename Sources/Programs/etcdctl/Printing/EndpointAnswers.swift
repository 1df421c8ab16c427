import EtcdAPI
import Telemetry
import Terminal
import Wire

struct EndpointHealth {
    let endpoint: String
    /// Nil: it could not even be asked.
    let took: Duration?
    /// Nil: it is healthy.
    let error: String?
}

struct EndpointHealths: Tabular {
    let endpoints: [EndpointHealth]

    var columns: [String] { ["ENDPOINT", "HEALTH", "TOOK", "ERROR"] }
    var rows: [[String]] {
        endpoints.map { [$0.endpoint, "\($0.error == nil)", $0.took?.goText ?? "", $0.error ?? ""] }
    }

    func writeSimple(_ printer: Printer) {
        for health in endpoints {
            if let error = health.error {
                printer.output.flush()
                report("\(health.endpoint) is unhealthy: failed to commit proposal: \(error)".oneLine)
            } else {
                printer.line(
                    "\(health.endpoint) is healthy: successfully committed proposal: took = "
                        + (health.took?.goText ?? ""))
            }
        }
    }

    func writeFields(_ printer: Printer) {
        for health in endpoints {
            printer.field("Endpoint", goQuoted(health.endpoint))
            printer.field("Health", health.error == nil)
            printer.field("Took", health.took?.goText ?? "")
            printer.field("Error", health.error ?? "")
            printer.line("")
        }
    }

    func writeJSON(_ json: inout JSONWriter, isHex: Bool) {
        json.array(nil, endpoints) { json, health in
            json.object { json in
                json.text("endpoint", health.endpoint)
                json.flag("health", health.error == nil)
                json.text("took", health.took?.goText ?? "")
                json.text("error", omitEmpty: health.error ?? "")
            }
        }
    }
}

struct EndpointStatuses: Tabular {
    let endpoints: [(endpoint: String, answer: StatusResponse)]

    var columns: [String] {
        [
            "ENDPOINT", "ID", "VERSION", "STORAGE VERSION", "DB SIZE", "IN USE", "PERCENTAGE NOT IN USE",
            "QUOTA",
            "IS LEADER", "IS LEARNER", "RAFT TERM", "RAFT INDEX", "RAFT APPLIED INDEX", "ERRORS",
            "DOWNGRADE TARGET VERSION", "DOWNGRADE ENABLED",
        ]
    }

    var rows: [[String]] {
        endpoints.map { endpoint, status in
            let unused = status.dbSize > 0 ? 100 - status.dbSizeInUse * 100 / status.dbSize : 0
            return [
                endpoint, String(status.header.memberID, radix: 16), status.version, status.storageVersion,
                sizeText(UInt64(max(0, status.dbSize))), sizeText(UInt64(max(0, status.dbSizeInUse))),
                "\(unused)%",
                sizeText(UInt64(max(0, status.dbSizeQuota))), "\(status.leader == status.header.memberID)",
                "\(status.isLearner)", "\(status.raftTerm)", "\(status.raftIndex)",
                "\(status.raftAppliedIndex)",
                status.errors.joined(separator: ", "), status.downgradeInfo.targetVersion,
                "\(status.downgradeInfo.enabled)",
            ]
        }
    }

    func writeFields(_ printer: Printer) {
        for (endpoint, status) in endpoints {
            printer.header(status.header)
            printer.field("Version", goQuoted(status.version))
            printer.field("StorageVersion", goQuoted(status.storageVersion))
            printer.field("DBSize", status.dbSize)
            printer.field("DBSizeInUse", status.dbSizeInUse)
            printer.field("DBSizeQuota", status.dbSizeQuota)
            printer.field("Leader", status.leader)
            printer.field("IsLearner", status.isLearner)
            printer.field("RaftIndex", status.raftIndex)
            // In the header too; etcd printed it twice until 3.7.1.
            printer.field("RaftAppliedIndex", status.raftAppliedIndex)
            printer.field("Errors", goList(status.errors))
            printer.field("Endpoint", goQuoted(endpoint))
            printer.field("DowngradeTargetVersion", goQuoted(status.downgradeInfo.targetVersion))
            printer.field("DowngradeEnabled", status.downgradeInfo.enabled)
            printer.line("")
        }
    }

    func writeJSON(_ json: inout JSONWriter, isHex: Bool) {
        json.array(nil, endpoints) { json, pair in
            let (endpoint, status) = pair
            json.object { json in
                json.text("Endpoint", endpoint)
                json.object("Status") { $0.status(status) }
            }
        }
    }
}

extension JSONWriter {
    fileprivate mutating func status(_ status: StatusResponse) {
        if status.hasHeader { header(status.header) }
        text("version", omitEmpty: status.version)
        number("dbSize", omitEmpty: status.dbSize)
        number("leader", omitEmpty: status.leader)
        number("raftIndex", omitEmpty: status.raftIndex)
        number("raftTerm", omitEmpty: status.raftTerm)
        number("raftAppliedIndex", omitEmpty: status.raftAppliedIndex)
        texts("errors", omitEmpty: status.errors)
        number("dbSizeInUse", omitEmpty: status.dbSizeInUse)
        flag("isLearner", omitEmpty: status.isLearner)
        text("storageVersion", omitEmpty: status.storageVersion)
        number("dbSizeQuota", omitEmpty: status.dbSizeQuota)
        if status.hasDowngradeInfo {
            object("downgradeInfo") { json in
                json.flag("enabled", omitEmpty: status.downgradeInfo.enabled)
                json.text("targetVersion", omitEmpty: status.downgradeInfo.targetVersion)
            }
        }
    }
}

struct EndpointHashes: Tabular {
    let endpoints: [(endpoint: String, answer: HashKVResponse)]

    var columns: [String] { ["ENDPOINT", "HASH", "HASH REVISION"] }
    var rows: [[String]] { endpoints.map { [$0, "\($1.hash)", "\($1.hashRevision)"] } }

    func writeFields(_ printer: Printer) {
        for (endpoint, hash) in endpoints {
            printer.header(hash.header)
            printer.field("Endpoint", goQuoted(endpoint))
            printer.field("Hash", hash.hash)
            printer.field("HashRevision", hash.hashRevision)
            printer.line("")
        }
    }

    func writeJSON(_ json: inout JSONWriter, isHex: Bool) {
        json.array(nil, endpoints) { json, pair in
            let (endpoint, hash) = pair
            json.object { json in
                json.text("Endpoint", endpoint)
                json.object("HashKV") { json in
                    if hash.hasHeader { json.header(hash.header) }
                    json.number("hash", omitEmpty: hash.hash)
                    json.number("compact_revision", omitEmpty: hash.compactRevision)
                    json.number("hash_revision", omitEmpty: hash.hashRevision)
                }
            }
        }
    }
}
