import FoundationEssentials
import Glibc
import Net

/// Some processes, and all that they have started.
///
/// They get no process group of their own, because that would take the terminal and its Ctrl-C from them.
struct ProcessFamily {
    private struct Status {
        let id: pid_t
        let parent: pid_t
        let session: pid_t
    }

    /// This process may be among them, and is never signalled.
    private var members: Set<pid_t>
    /// Whether those are left alone that have begun a session of their own, as a daemon does.
    var sparesDaemons = false

    init(of ancestors: Set<pid_t>) { members = ancestors }

    /// Sends SIGTERM to all, and SIGKILL to those that are left after `grace`. Returns when that is done, or
    /// all have ended.
    consuming func end(within grace: Duration) {
        let deadline = ContinuousClock.now + grace
        var others = look()
        for each in others { kill(each, SIGTERM) }
        while !others.isEmpty, ContinuousClock.now < deadline {
            Thread.pause(for: .milliseconds(20))
            others = look()
        }
        // One of them may start another between a look and its signal.
        var killed = Set<pid_t>()
        while !others.isSubset(of: killed) {
            for each in others { kill(each, SIGKILL) }
            killed.formUnion(others)
            others = look()
        }
    }

    /// Returns those that have not ended.
    private mutating func look() -> Set<pid_t> {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
        let all = names.compactMap { pid_t($0).flatMap(Self.status) }
            .filter { !sparesDaemons || $0.session == getsid(0) }
        members = members.filter { id in names.isEmpty ? kill(id, 0) == 0 : all.contains { $0.id == id } }
        while let child = all.first(where: { members.contains($0.parent) && !members.contains($0.id) }) {
            members.insert(child.id)
        }
        return members.subtracting([getpid()])
    }

    /// Nil for a process that has ended. The name, which may have any character, ends with the last `)`.
    private static func status(of id: pid_t) -> Status? {
        let line = FileManager.default.contents(atPath: "/proc/\(id)/stat") ?? Data()
        let fields = String(decoding: line, as: UTF8.self).split(separator: ")").last?.split(separator: " ")
        guard let fields, fields.count > 3, fields[0] != "Z", let parent = pid_t(fields[1]),
            let session = pid_t(fields[3])
        else { return nil }
        return Status(id: id, parent: parent, session: session)
    }
}
