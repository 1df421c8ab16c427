import EtcdAPI
import FoundationEssentials
import Wire

/// The damage that a member could not repair, and the writes that it has lost.
extension Examination {
    private static let namedKeysMax = 20

    func lostData(_ etcdctl: SuggestedCommand) -> [Finding] {
        var findings = damagedValues(etcdctl)
        if findings.isEmpty, metrics.value("etcd_disk_damaged_records") ?? 0 > 0 {
            findings.append(
                .problem(
                    name, "has a damaged database that it cannot repair, and may not start again",
                    next: "etcdutl snapshot export --salvage DATA-DIR rescue.db  # on the machine of \(name)")
            )
        }
        if metrics.value("etcd_server_has_lost_writes") == 1 {
            findings.append(
                .warning(
                    name,
                    "has gone on without writes that may have been answered. Delete its note once you know",
                    next: "cat DATA-DIR/member/lost-writes  # on the machine of \(name)"))
        }
        return findings
    }

    private func damagedValues(_ etcdctl: SuggestedCommand) -> [Finding] {
        guard !damagedKeys.isEmpty, let revision = status?.header.revision else { return [] }
        let present = damagedKeys.filter(\.isPresent)
        let names = (present + damagedKeys.filter { !$0.isPresent }).prefix(Self.namedKeysMax).map {
            let key = $0.key.isEmpty ? "an unknown key" : goQuoted($0.key)
            return "\(key) at revision \($0.revision)" + ($0.isPresent ? " (its present value)" : "")
        }
        let more = damagedKeys.count > names.count ? " and \(damagedKeys.count - names.count) more" : ""
        let text =
            "cannot repair the damaged values of \(names.joined(separator: ", "))\(more). Calls that "
            + "need them fail, and so do backups. Check its disk"
        let next =
            present.isEmpty
            ? etcdctl("compact --physical \(revision)")
            : etcdctl("put KEY VALUE") + "  # or del, for each present value; then ask doctor again"
        return [.problem(name, text, next: next)]
    }
}
