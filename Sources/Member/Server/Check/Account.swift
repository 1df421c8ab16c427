import DaemonConfiguration
import Glibc

/// A user of /etc/passwd. The programs are static, so they cannot ask the other sources of the C library.
struct Account {
    let name: String
    let user: uid_t
    private var group: gid_t
    private var groups: [gid_t]

    /// Users and groups are given by name or by number. `group` replaces the user's own.
    init?(_ user: String, group: String? = nil, moreGroups: [String] = []) {
        guard let row = Self.rows("/etc/passwd").first(where: { $0[0] == user || $0[2] == user }),
            let number = uid_t(row[2]), let own = gid_t(row[3])
        else { return nil }
        let table = Self.rows("/etc/group")
        func id(of group: String) -> gid_t? { gid_t(table.first { $0[0] == group }?[2] ?? group) }
        let joined = table.filter { $0[3].split(separator: ",").contains(row[0][...]) }.map { $0[2] }
        name = row[0]
        self.user = number
        self.group = group.flatMap(id) ?? own
        groups = (joined + moreGroups).compactMap(id)
    }

    static func name(of user: uid_t) -> String { Account(String(user))?.name ?? String(user) }

    /// Makes this process that user's for good. Returns false if it may not.
    func assume() -> Bool {
        if geteuid() == user { return true }
        return unsafe setgroups(groups.count, groups) == 0 && setgid(group) == 0 && setuid(user) == 0
    }

    private static func rows(_ path: String) -> [[String]] {
        let lines = ((try? StartInputs.systemFile(path)) ?? "").split(separator: "\n")
        return lines.map { $0.split(separator: ":", omittingEmptySubsequences: false).map(String.init) }
            .filter { $0.count >= 4 }
    }
}
