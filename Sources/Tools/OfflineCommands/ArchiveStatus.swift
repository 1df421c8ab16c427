import Archive
import ArgumentParser
import Terminal
import Wire

/// What `snapshot status` says of an archive: the moments that it can give, and its faults.
struct ArchiveStatus {
    private static let names = ["FIRST REVISION", "LAST REVISION", "FIRST TIME", "LAST TIME", "FOLDER"]

    let catalog: Catalog

    /// Reads every file. Fails, after it has printed the spans, if a file is damaged or missing.
    func show(as format: WriteOut, isQuiet: Bool) throws {
        let bar = ProgressBar("reading", total: catalog.size, isQuiet: isQuiet)
        catalog.verify(progress: bar.update)
        bar.finish()
        let (spans, damage, output) = (catalog.spans, catalog.damage, Output.standard())
        let rows = spans.map { span in
            ["\(span.first.revision)", "\(span.last.revision)", "\(span.first.time)", "\(span.last.time)"]
                + [span.folder.oneLine]
        }
        switch format {
        case .simple: for row in rows { output.line(row.joined(separator: ", ")) }
        case .table: output.line(Table(Self.names, rows).text)
        case .json: output.jsonLine { json in write(spans, damage, to: &json) }
        case .fields, .protobuf:
            for span in spans {
                output.line("\"FirstRevision\" : \(span.first.revision)")
                output.line("\"LastRevision\" : \(span.last.revision)")
                output.line("\"FirstTime\" : \"\(span.first.time)\"")
                output.line("\"LastTime\" : \"\(span.last.time)\"")
                output.line("\"Folder\" : \(goQuoted(span.folder))")
                output.line()
            }
        }
        output.flush()
        let faults = damage.map { "\n  \($0)" }.joined()
        if spans.isEmpty {
            throw Failure("the archive has no whole base, so nothing can be restored" + faults)
        }
        if !damage.isEmpty { throw Failure("only the moments that were listed can be restored:" + faults) }
    }

    private func write(_ spans: [MomentSpan], _ damage: [Damage], to json: inout JSONWriter) {
        json.number("totalFiles", catalog.fileCount)
        json.number("totalSize", catalog.size)
        json.array("spans", spans) { json, span in
            json.object { json in
                json.number("firstRevision", span.first.revision)
                json.number("lastRevision", span.last.revision)
                json.text("firstTime", span.first.time.description)
                json.text("lastTime", span.last.time.description)
                json.text("folder", span.folder)
            }
        }
        json.array("damage", damage) { json, fault in
            json.object { json in
                json.text("path", fault.path)
                json.number("offset", fault.offset)
                json.text("error", fault.description)
            }
        }
    }
}

/// The flags of `snapshot restore` that choose a moment of an archive.
struct TargetOptions: ParsableArguments {
    @Option(
        name: .customLong("to-revision"),
        help: "Of an archive: the revision to restore. Default: the newest.",
        transform: goNumber)
    var revision: Int64?
    @Option(
        name: .customLong("to-time"), help: "Of an archive: the time to restore, as 2026-11-22T09:05:54Z.",
        transform: timestamp)
    var time: Timestamp?

    var target: Target { revision.map(Target.revision) ?? time.map(Target.time) ?? .newest }

    func validate() throws {
        if revision != nil, time != nil { throw ValidationError("give --to-revision or --to-time, not both") }
        if let revision, revision < 1 { throw ValidationError("--to-revision must be 1 or more") }
    }
}

@Sendable private func timestamp(_ text: String) throws -> Timestamp {
    guard let time = Timestamp(text) else {
        throw ValidationError("write a time with its zone: 2026-11-22T09:05:54Z or 2026-11-22T10:05:54+01:00")
    }
    return time
}
