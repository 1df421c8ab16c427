import EtcdClient
import Terminal
import Undo
import Wire

private enum DiffFlags {
    static let revision = Flag("rev", TypedRevision(), "revision of the first prefix (0: the present one)")
    static let otherRevision = Flag("other-rev", TypedRevision(), "revision of the second prefix")
    static let otherEndpoints = Flag(
        "other-endpoints", TextList(texts: []), "endpoints of the cluster that has the second prefix")
}

extension Etcdctl {
    static let diff = Command(
        use: "diff [options] <file or etcd:prefix> [file or etcd:prefix]",
        short: "Compares two of file, prefix, revision and cluster",
        long: """
            Prints how the keys of the second side differ from those of the first. A side is a file of etcdctl
            export (- is standard input), or etcd:PREFIX. Keys are compared without their prefix, and those
            with a lease, or that a file ignores, are left out. Beside a file, the value of a key that only
            the store has is not printed.

            A file alone is compared with the prefix that it names. A prefix alone is compared with itself, at
            --rev or at --other-endpoints. The exit status is 0 if nothing differs, 1 if something does, and 2
            for an error.
            """,
        group: .kv, isAddition: true,
        flags: [DiffFlags.otherEndpoints, DiffFlags.otherRevision, DiffFlags.revision, showStoredValues],
        failureStatus: 2
    ) { invocation in
        var invocation = invocation
        let (configuration, printer) = try await invocation.prepareForTextOrJSON()
        let (old, new) = try await Side.both(invocation, configuration)
        let bar = ProgressBar("comparing", total: 0, unit: .things, isQuiet: printer.output.isTerminal)
        var (compared, differs) = (0 as UInt64, false)
        try await old.keys.compare(with: new.keys) { difference in
            compared += 1
            bar.update(compared)
            guard let difference else { return }
            if !differs, printer.format == .simple { printer.line("--- \(old.title)\n+++ \(new.title)") }
            differs = true
            let isStored = difference.new == nil && old.mayHide || difference.old == nil && new.mayHide
            printer.print(difference, hidesValue: isStored && !invocation[showStoredValues])
        }
        printer.output.flush()
        bar.finish()
        if differs { throw Exit(status: 1) }
    }
}

/// An argument of `diff`.
private enum Side {
    /// `mayHide` is true for a prefix beside a file.
    typealias Opened = (keys: KeySet, title: String, mayHide: Bool)

    private static let scheme = Array("etcd:".utf8)

    case prefix([UInt8])
    case file(KeyFile, path: String)

    private init(_ argument: [UInt8]) throws {
        guard !argument.starts(with: Self.scheme) else {
            self = .prefix(Array(argument.dropFirst(Self.scheme.count)))
            return
        }
        let path = String(decoding: argument, as: UTF8.self)
        guard path == "-" || isFile(path) else {
            throw Exit.badArguments("there is no file \(path); for a prefix, write etcd:\(path)".oneLine)
        }
        self = .file(try KeyFile(showingProgress: path), path: path)
    }

    private var prefix: [UInt8]? {
        switch self {
        case .prefix(let prefix): prefix
        case .file(let file, _): file.prefix
        }
    }

    private var isLive: Bool { if case .prefix = self { true } else { false } }

    static func both(_ invocation: Invocation, _ configuration: Configuration) async throws -> (
        Opened, Opened
    ) {
        guard (1...2).contains(invocation.arguments.count) else {
            throw Exit.badArguments("diff needs one or two sides, each a file or etcd:PREFIX")
        }
        var sides = try invocation.arguments.map(Side.init)
        let others: [any AnyFlag] = [DiffFlags.otherRevision, DiffFlags.otherEndpoints]
        let hasOther = others.contains(where: invocation.isGiven)
        if sides.count == 1 {
            guard let prefix = sides[0].prefix,
                !sides[0].isLive || hasOther || invocation.isGiven(DiffFlags.revision)
            else { throw Exit.badArguments("there is nothing to compare it with; give a second side") }
            sides.insert(.prefix(prefix), at: 0)
        }
        let liveCount = sides.count(where: \.isLive)
        if hasOther && liveCount < 2 || invocation.isGiven(DiffFlags.revision) && liveCount < 1 {
            throw Exit.badArguments("--rev needs a prefix, and --other-rev and --other-endpoints need two")
        }
        var other = configuration
        if invocation.isGiven(DiffFlags.otherEndpoints) {
            other.endpoints = invocation[DiffFlags.otherEndpoints].texts
        }
        let revision = invocation[liveCount == 2 ? DiffFlags.otherRevision : DiffFlags.revision]
        let old = try await sides[0].open(beside: sides[1], at: invocation[DiffFlags.revision], configuration)
        let new = try await sides[1].open(beside: sides[0], at: revision, other)
        for case .file(let file, _) in sides {
            old.keys.ignored.add(file.ignored)
            new.keys.ignored.add(file.ignored)
        }
        return (old, new)
    }

    private func open(beside other: Side, at revision: TypedRevision, _ configuration: Configuration)
        async throws -> Opened
    {
        switch self {
        case .file(var file, let path):
            return (try KeySet(&file, below: other.prefix ?? []), path.oneLine, false)
        case .prefix(let prefix):
            let (keys, revision, _) = try await KeySet.live(prefix, at: revision, configuration)
            let title = "etcd:\(String(decoding: prefix, as: UTF8.self)) (revision \(revision))"
            return (keys, title.oneLine, !other.isLive)
        }
    }
}

extension Printer {
    fileprivate func print(_ difference: KeySet.Difference, hidesValue: Bool) {
        guard format == .json else {
            return line(hidesValue ? difference.lineOfKey : difference.lines.joined(separator: "\n"))
        }
        output.jsonLine { json in
            json.base64("key", difference.key)
            if hidesValue { return json.text("hidden", difference.old == nil ? "new" : "old") }
            if let old = difference.old { json.base64("old", old) }
            if let new = difference.new { json.base64("new", new) }
        }
    }
}
