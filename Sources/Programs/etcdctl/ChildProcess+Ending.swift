import FoundationEssentials
import Glibc
import Net
import Terminal

extension ChildProcess {
    /// Sends SIGTERM to the program and to all that it has started, and SIGKILL to those that are left after
    /// `grace`. Returns when that is done, or all have ended.
    ///
    /// They get no process group of their own, because that would take the terminal and its Ctrl-C from them.
    func end(within grace: Duration) {
        let deadline = ContinuousClock.now + grace
        var family = Self.running(from: [id])
        for each in family { kill(each, SIGTERM) }
        while !family.isEmpty, ContinuousClock.now < deadline {
            Thread.pause(for: .milliseconds(20))
            family = Self.running(from: family)
        }
        for each in family { kill(each, SIGKILL) }
    }

    /// Those of these processes that have not ended, with their descendants.
    private static func running(from ancestors: Set<pid_t>) -> Set<pid_t> {
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: "/proc"), !names.isEmpty else {
            return ancestors.filter { kill($0, 0) == 0 }
        }
        let parents = names.compactMap { pid_t($0) }.compactMap { id in parent(of: id).map { (id, $0) } }
        var family = ancestors.intersection(parents.map(\.0))
        while let (child, _) = parents.first(where: { family.contains($1) && !family.contains($0) }) {
            family.insert(child)
        }
        return family
    }

    /// Nil for a process that has ended. The name, which may have any character, ends with the last `)`.
    private static func parent(of id: pid_t) -> pid_t? {
        let line = FileManager.default.contents(atPath: "/proc/\(id)/stat") ?? Data()
        let fields = String(decoding: line, as: UTF8.self).split(separator: ")").last?.split(separator: " ")
        guard let fields, fields.count > 1, fields[0] != "Z" else { return nil }
        return pid_t(fields[1])
    }
}
