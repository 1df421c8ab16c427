import Archive
import Doctor
import Terminal
import Undo
import Wire

extension Printer {
    /// Lists up to `limit` keys for each action, or all if that is 0. JSON always has all of them. `command`
    /// writes exactly this plan.
    func print(_ plan: UndoPlan, at time: Timestamp?, limit: Int, command: String? = nil) throws {
        defer { output.flush() }
        if format == .json {
            var json = JSONWriter(.encodingJSON) { [output] in output.write($0) }
            json.beginObject()
            json.text("time", omitEmpty: time?.description ?? "")
            json.text("apply", omitEmpty: command ?? "")
            try plan.writeFields(&json, stepsMax: .max)
            json.endObject()
            return output.write(json.bytes + [0x0a])
        }
        var (counts, spared, unlisted) = ([Step.Action: Int](), [String: Int](), 0)
        let next = plan.steps()
        while let step = try next() {
            counts[step.action, default: 0] += 1
            if !step.action.writes { spared[step.verb, default: 0] += 1 }
            if limit == 0 || counts[step.action, default: 0] <= limit {
                line(text(of: step, isImport: plan.toRevision == nil))
                for detail in lines(of: plan.details(of: step)) { line("    " + detail) }
            } else {
                unlisted += 1
            }
        }
        if unlisted > 0 { line("and \(unlisted) more; --limit=0 lists all") }
        if let command { line("to apply exactly this plan: \(command)") }
        var parts = [Step.Action.create, .change, .delete].map { "\(plan.count(of: $0)) to \($0)" }
        parts += spared.sorted { $0.key < $1.key }.map { "\($0.value) to \($0.key)" }
        guard let toRevision = plan.toRevision else {
            parts.append("\(plan.sameCount) unchanged")
            return line("at revision \(plan.seenRevision): \(parts.joined(separator: ", "))")
        }
        let moment = "\(toRevision)" + (time.map { " (\($0))" } ?? "")
        line("from revision \(plan.seenRevision) back to \(moment): \(parts.joined(separator: ", "))")
    }

    /// `wayBack` is the command that undoes the undo.
    func print(_ outcome: UndoOutcome, wayBack: String?) {
        defer { output.flush() }
        if format == .json {
            return output.jsonLine { json in
                outcome.writeFields(&json)
                json.text("undo", omitEmpty: wayBack ?? "")
            }
        }
        line(
            "wrote \(counted(outcome.written, "key")) in \(counted(outcome.transactions, "transaction"))"
                + (outcome.deleted > 0 ? " (\(outcome.deleted) deleted)" : ""))
        if outcome.isUncertain { line("a further transaction got no answer, and may have been written") }
        if let wayBack { line("to undo this: \(wayBack)") }
    }

    private func lines(of details: Step.Details) -> [String] {
        details.difference
            ?? [details.old.map { "- " + $0 }, details.new.map { "+ " + $0 }].compactMap(\.self)
    }

    private func text(of step: Step, isImport: Bool) -> String {
        let lease = "lease \(leaseText(step.lease))"
        let reason: String? =
            switch step.action {
            case .create, .change, .delete: nil
            case .keep: step.exists ? "written since" : "stays deleted: another revision has deleted it"
            case .leased: (step.exists ? "" : "stays deleted: ") + "its \(lease) is alive"
            case .leaseGone: isImport ? "it has \(lease) in the file" : "its \(lease) is gone"
            }
        return step.verb + (step.action.writes ? "  " : "    ") + word(step.key)
            + (reason.map { "  (\($0))" } ?? "")
    }
}

extension Step {
    /// Only a key that exists can be kept.
    fileprivate var verb: String {
        action.writes ? "\(action)" : exists && action != .leaseGone ? "keep" : "skip"
    }
}
