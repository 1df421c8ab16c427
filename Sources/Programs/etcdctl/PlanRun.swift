import Doctor
import Glibc
import Synchronization
import Terminal
import Undo
import Wire

/// The question before a plan is written. It names deletions first.
func undoQuestion(writes: Int, deletions: Int) -> String {
    if deletions == 0 { return "Write \(counted(writes, "key"))?" }
    return "Delete \(counted(deletions, "key"))" + (writes > 0 ? " and write \(writes)?" : "?")
}

/// Asks whether the plan of an `undo` or an `import` is to be written, and writes it.
struct PlanRun {
    static let limit = Flag("limit", Int64(1000), "most keys to list for each action (0: all)")
    static let yes = Flag("yes", short: "y", false, "write the plan without asking")

    /// True from the first write until a signal.
    private static let isWriting = Atomic(false)

    private let isAgreed: Bool
    private let etcdctl: SuggestedCommand
    private let printer: Printer
    private let key: [UInt8]
    private let isPrefix: Bool

    /// From now on a signal ends the program without leaving files behind. While it writes, the Txn under way
    /// is finished first.
    init(
        _ invocation: Invocation, _ etcdctl: SuggestedCommand, _ printer: Printer, key: [UInt8],
        isPrefix: Bool
    ) {
        isAgreed = invocation[Self.yes]
        (self.etcdctl, self.printer, self.key, self.isPrefix) = (etcdctl, printer, key, isPrefix)
        Interruption.whenItComesOrTerminalCloses {
            if Self.isWriting.exchange(false, ordering: .relaxed) { return }
            Scratch.abandon("interrupted; nothing was changed")
        }
    }

    static func limit(of invocation: Invocation) throws(Exit) -> Int {
        if invocation[limit] < 0 { throw .badArguments("--limit must not be negative") }
        return Int(invocation[limit])
    }

    private var canAsk: Bool { isatty(0) == 1 && printer.output.isTerminal }

    /// False if the plan will only be shown.
    var mayWrite: Bool { canAsk || isAgreed }

    func isConfirmed(_ plan: UndoPlan) async throws -> Bool {
        if mayWrite { try await plan.checkPermissions() }
        if isAgreed { return true }
        if canAsk {
            let deletions = plan.count(of: .delete)
            // What was typed or pasted before the plan was shown is no answer to it.
            tcflush(0, TCIFLUSH)
            prompt(undoQuestion(writes: plan.writeCount - deletions, deletions: deletions) + " [y/N] ")
            if ["y", "yes"].contains(String(decoding: Input.line() ?? [], as: UTF8.self).lowercased()) {
                return true
            }
        }
        report("nothing was changed; --yes writes the plan")
        return false
    }

    /// `rest` says how to go on if it ends early.
    func write(_ plan: UndoPlan, rest: String) async throws {
        Self.isWriting.store(true, ordering: .relaxed)
        let bar = ProgressBar("writing", total: UInt64(plan.writeCount), unit: .things, isQuiet: false)
        let outcome = await plan.apply(
            progress: { bar.update(UInt64($0)) },
            skipped: { key, reason in report("\(printer.word(key)) is not written: \(reason.text)") },
            isInterrupted: { !Self.isWriting.load(ordering: .relaxed) })
        bar.finish()
        let own = UndoScope(includesLeased: outcome.hasLeases, revisions: outcome.revisions)
        printer.print(outcome, wayBack: outcome.revisionBefore.map { command(to: $0, own, etcdctl) })
        if outcome.written + outcome.skipped < plan.writeCount {
            report("to write the rest: " + rest)
            if let error = outcome.error { throw Exit(.error, error) }
            if !Self.isWriting.load(ordering: .relaxed) { throw Exit(.interrupted, "interrupted") }
        }
        if outcome.written < plan.writeCount {
            throw Exit(.error, "\(counted(plan.writeCount - outcome.written, "key")) could not be written")
        }
    }

    /// Returns the command that takes the same keys to a revision.
    func command(to revision: Int64, _ scope: UndoScope, _ etcdctl: SuggestedCommand) -> String {
        let flags = [
            isPrefix ? "--prefix" : nil, "--to-revision \(revision)",
            scope.revisions.map { "--only-revisions \($0)" }, scope.keepsNewer ? "--keep-newer" : nil,
            scope.includesLeased ? "--include-leased" : nil,
        ].compactMap(\.self).joined(separator: " ")
        return etcdctl("undo", [key], flags)
    }
}

extension SuggestedCommand {
    /// The command with arguments of any bytes.
    func callAsFunction(_ name: String, _ arguments: [[UInt8]], _ flags: String) -> String {
        let words = arguments.map { bytes in
            let text = String(validating: bytes, as: UTF8.self).flatMap {
                $0.oneLine == $0 ? $0.shellWord : nil
            }
            return text ?? "$'\(bytes.map { "\\x" + hexByte($0) }.joined())'"
        }.joined(separator: " ")
        return arguments.contains { $0.first == UInt8(ascii: "-") && $0.count > 1 }
            ? "\(self("\(name) \(flags)")) -- \(words)" : self("\(name) \(words) \(flags)")
    }
}
