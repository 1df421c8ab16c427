import EtcdAPI
import Raft
import SwiftProtobuf
import Synchronization
import Wire

/// One alarm of one member. The key of bucket `alarm` is the encoded AlarmMember; the value is empty.
package struct AlarmRecord: Sendable, Hashable, Comparable {
    package enum Kind: Int, Sendable, CaseIterable {
        case noSpace = 1
        case corrupt = 2
    }

    package var member: MemberID
    package var kind: Kind

    package init(member: MemberID, kind: Kind) {
        self.member = member
        self.kind = kind
    }

    /// Nil for bytes that are no alarm this server knows.
    package init?(decoding bytes: borrowing RawSpan) {
        guard let stored = try? AlarmMember(serializedBytes: bytes.copied()),
            let kind = Kind(rawValue: stored.alarm.rawValue)
        else { return nil }
        self.init(member: MemberID(stored.memberID), kind: kind)
    }

    private var type: AlarmType { kind == .noSpace ? .nospace : .corrupt }

    package var encoded: [UInt8] {
        AlarmMember.with { ($0.memberID, $0.alarm) = (member.rawValue, type) }.encoded
    }

    /// The AlarmRequest that raises it.
    package var activation: [UInt8] { request(.activate) }
    /// The AlarmRequest that disarms it.
    package var deactivation: [UInt8] { request(.deactivate) }

    private func request(_ action: AlarmRequest.AlarmAction) -> [UInt8] {
        AlarmRequest.with {
            $0.action = action
            $0.memberID = member.rawValue
            $0.alarm = type
        }.encoded
    }

    package static func < (a: AlarmRecord, b: AlarmRecord) -> Bool {
        (a.kind.rawValue, a.member) < (b.kind.rawValue, b.member)
    }
}

/// The active alarms of the cluster. The apply thread changes them; every thread may read.
package final class Alarms: Sendable {
    private let active: Mutex<Set<AlarmRecord>>
    /// Whether there is an alarm. Writes read this first, so that they take no lock while there is none.
    private let isQuiet = Atomic(true)
    private let isGrown = Atomic(false)

    package init() { active = Mutex([]) }

    /// Active alarms of a kind, or all; ascending by kind, then member.
    package func list(_ kind: AlarmRecord.Kind? = nil) -> [AlarmRecord] {
        active.withLock { $0.filter { kind == nil || $0.kind == kind }.sorted() }
    }

    package func isActive(_ kind: AlarmRecord.Kind) -> Bool {
        if isQuiet.load(ordering: .acquiring) { return false }
        return active.withLock { active in active.contains { $0.kind == kind } }
    }

    /// Whether a put or a new lease was applied since the alarms last changed. A member that is over its
    /// quota raises the alarm only then, so that an operator who has disarmed it can go on freeing space.
    package var hasGrown: Bool { isGrown.load(ordering: .relaxed) }

    func noteGrowth() { if !hasGrown { isGrown.store(true, ordering: .relaxed) } }

    /// False when the alarm was active already.
    func activate(_ alarm: AlarmRecord) -> Bool { change { $0.insert(alarm).inserted } }

    /// False when the alarm was not active.
    func deactivate(_ alarm: AlarmRecord) -> Bool { change { $0.remove(alarm) != nil } }

    func restore(_ alarms: [AlarmRecord]) { change { $0 = Set(alarms) } }

    private func change<R>(_ body: (inout Set<AlarmRecord>) -> sending R) -> sending R {
        active.withLock { active in
            let result = body(&active)
            isGrown.store(false, ordering: .relaxed)
            isQuiet.store(active.isEmpty, ordering: .releasing)
            return result
        }
    }
}
