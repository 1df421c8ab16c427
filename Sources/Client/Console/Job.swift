import Archive
import Doctor
import EtcdAPI
import EtcdClient
import HTTP
import KubernetesObjects
import Undo
import Wire

/// How a job reaches the cluster with the rights of the page's user.
package struct ClusterAccess: Sendable {
    let client: Configuration
    /// Writes the commands that the user is advised to type.
    let etcdctl: SuggestedCommand

    package init(client: Configuration, etcdctl: SuggestedCommand) {
        self.client = client
        self.etcdctl = etcdctl
    }
}

/// What the page cannot do by the JSON gateway, by the path of its POST. Each runs the code of a command of
/// etcdctl away from the event loop, and answers in JSON.
enum Job: String {
    /// The report of `etcdctl doctor`. `?compare` adds the comparison of the members' data.
    case doctor = "/ui/doctor"
    /// The object of Kubernetes in the body, or `{}`. `?secrets` shows the data of a Secret.
    case decode = "/ui/decode"
    /// The known times of `?cluster=ID&revision=N&revision=…`.
    case times = "/ui/times"
    /// What would bring the prefix in the body back to `?cluster=ID&revision=N` or `&time=T`, perhaps with
    /// `&keepNewer`, `&includeLeased` and `&onlyRevisions=N-M`.
    case plan = "/ui/plan"
    /// Carries out the plan that was made at the revision `&seen=N`.
    case undo = "/ui/undo"
    /// A piece of the file of `etcdctl export`. The body is JSON with `prefix`, `key` and `range_end` in
    /// base64. `?cluster=ID&revision=N` says what is read. `next` in the response is the key of the next
    /// piece.
    case export = "/ui/export"
    /// What would import the file in the body below `?cluster=ID&prefix=BASE64&name=NAME`.
    case importPlan = "/ui/import-plan"
    /// Carries out the plan that was made at the revision `&seen=N`.
    case importKeys = "/ui/import"
    /// Who has last renewed `?lease=ID&lease=…`, by the id in decimal digits.
    case holders = "/ui/holders"

    var writes: Bool { self == .undo || self == .importKeys }

    private struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    /// A silent member delays the report by this time.
    private static let examinationTimeout: Duration = .seconds(2)
    private static let longTimeout: Duration = .seconds(30)
    /// An export takes about so many bytes of the member's memory at a time.
    private static let pieceSize = 2 << 20
    /// Further keys of one action of a plan, or of its outcome, are only counted.
    private static let listedKeysMax = 200

    func answer(_ request: WebRequest, _ access: ClusterAccess, _ times: RevisionTimes) async -> WebResponse {
        let query = WebQuery(request.query)
        var client = access.client
        client.timeout =
            self == .doctor && !query.has("compare") || self == .holders
            ? Self.examinationTimeout : Self.longTimeout
        var json = JSONWriter()
        json.beginObject()
        do {
            switch self {
            case .doctor:
                try await DoctorReport(examining: client, access.etcdctl, comparesData: query.has("compare"))
                    .writeFields(&json)
            case .decode:
                guard let object = KubernetesObject(request.body) else { break }
                json.text("kind", object.kind)
                json.text("name", object.name)
                json.text("yaml", object.yaml(showsSecrets: query.has("secrets")))
            case .times:
                let revisions = Set(query.all("revision").compactMap { Int64($0) })
                let known = try times.times(of: revisions, cluster: Self.number("cluster", in: query))
                for (revision, time) in known { json.text(String(revision), "\(time)") }
            case .plan:
                try await plan(request.body, query, client, times)
                    .writeFields(&json, stepsMax: Self.listedKeysMax)
            case .undo: try await Self.apply(try await plan(request.body, query, client, times), &json)
            case .export: try await Self.export(request.body, query, client, &json)
            case .importPlan:
                let (plan, warnings) = try await importPlan(request.body, query, client)
                try plan.writeFields(&json, stepsMax: Self.listedKeysMax, textSizeMax: 32 << 10)
                let parts = try await plan.fitsOneTransaction() ? [] : [UndoPlan.severalTransactionsText]
                json.array("warnings", warnings + parts) { $0.text(nil, $1) }
            case .importKeys:
                try await Self.apply(try await importPlan(request.body, query, client).plan, &json)
            case .holders:
                let holders = try await LeaseHolders(of: query.all("lease").compactMap { Int64($0) }, client)
                for (lease, row) in holders.rows { json.text(String(lease), row.caller.text) }
            }
        } catch {
            return .error(error is EtcdError ? 503 : 400, "\(error)")
        }
        json.endObject()
        return .json(json.string)
    }

    private func plan(
        _ prefix: [UInt8], _ query: WebQuery, _ client: Configuration, _ times: RevisionTimes
    ) async throws -> UndoPlan {
        let seen: Int64? = self == .undo ? try Self.number("seen", in: query) : nil
        let header = try await Self.header(query, client)
        let revision: Int64 =
            if let time = query.first("time").flatMap({ Timestamp($0) }) {
                try times.revision(at: time, header)
            } else {
                try Self.number("revision", in: query)
            }
        let keys = try LiveKeys(.prefix(Bytes(prefix)), client)
        var scope = UndoScope(keepsNewer: query.has("keepNewer"), includesLeased: query.has("includeLeased"))
        if let text = query.first("onlyRevisions") {
            scope.revisions = RevisionSet(parsing: text)
            if scope.revisions == nil { throw Failure(description: "onlyRevisions must be like 5-7+9") }
        }
        return try await UndoPlan(keys, to: .history(revision), seen: seen, scope)
    }

    private func importPlan(_ body: [UInt8], _ query: WebQuery, _ client: Configuration) async throws
        -> (plan: UndoPlan, warnings: [String])
    {
        let seen: Int64? = writes ? try Self.number("seen", in: query) : nil
        _ = try await Self.header(query, client)
        let prefix = try Self.bytes(query.first("prefix"))
        var file = try KeyFile(body, name: query.first("name") ?? "the file")
        let keys = try LiveKeys(.prefix(Bytes(prefix)), client)
        // At the top of the tree the keys go where the file has them.
        let target = prefix.isEmpty ? file.prefix ?? [] : prefix
        let plan = try await UndoPlan(keys, importing: &file, below: target, deletes: false, seen: seen)
        return (plan, try plan.warnings(about: file))
    }

    private static func export(
        _ body: [UInt8], _ query: WebQuery, _ client: Configuration, _ json: inout JSONWriter
    )
        async throws
    {
        _ = try await header(query, client)
        let fields = JSONValue(parsing: body)
        let (prefix, key) = (try bytes(fields?["prefix"]?.text), try bytes(fields?["key"]?.text))
        let range = KeyRange.range(from: Bytes(key), to: Bytes(try bytes(fields?["range_end"]?.text)))
        let keys = KeySet(try LiveKeys(range, client), below: prefix, at: try number("revision", in: query))
        var (text, count) = ("", 0)
        while let entry = try await keys.nextEntry() {
            guard text.utf8.count < pieceSize else {
                json.base64("next", prefix + entry.key)
                break
            }
            text += entry.text
            count += 1
        }
        json.text("start", KeySet.fileStart(prefix: prefix))
        json.text("text", text)
        json.text("end", KeySet.fileEnd)
        json.number("keys", count)
    }

    /// A member dials its advertised URLs, behind which another cluster than that of the page may answer.
    private static func header(_ query: WebQuery, _ client: Configuration) async throws -> ResponseHeader {
        let status: StatusResponse = try await Client(client).ask(.status, StatusRequest())
        guard try status.header.clusterID == number("cluster", in: query) else {
            throw Failure(
                description: "another cluster answers at \(client.endpoints.joined(separator: ","))")
        }
        return status.header
    }

    private static func bytes(_ base64: String?) throws -> [UInt8] {
        if let bytes = base64.flatMap(Base64.bytes) { return bytes }
        throw Failure(description: "a prefix or a key is missing, or is not in base64")
    }

    private static func apply(_ plan: UndoPlan, _ json: inout JSONWriter) async throws {
        try await plan.checkPermissions()
        var skipped: [(key: [UInt8], reason: String)] = []
        let outcome = await plan.apply(
            progress: { _ in },
            skipped: { if skipped.count < listedKeysMax { skipped.append(($0, $1.text)) } })
        outcome.writeFields(&json)
        json.array("skippedKeys", skipped) { json, each in
            json.object { json in
                json.base64("key", each.key)
                json.text("reason", each.reason)
            }
        }
    }

    private static func number<Number: FixedWidthInteger>(_ name: String, in query: WebQuery) throws -> Number
    {
        if let number = query.first(name).flatMap({ Number($0) }), number > 0 { return number }
        throw Failure(description: "\(name) must be a number above 0")
    }
}
