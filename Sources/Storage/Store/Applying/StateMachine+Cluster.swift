import Backend
import EtcdAPI
import MVCC
import Raft
import SwiftProtobuf
import Wire

/// Members, versions and alarms (docs/protocol/members.md).
extension StateMachine {
    /// Further keys of the v2 API are not named in the log.
    private static let toldVersion2KeysMax = 100

    /// Applies a change of the membership. A refused one changes nothing in Raft either, and the proposer
    /// gets the reason.
    func applyConfiguration(_ entry: Entry, into results: inout ApplyResults) -> InapplicableEntry.Reason? {
        // etcd never proposes the joint form; its own members stop on it, too.
        guard entry.kind == .configurationChange else { return .jointChange }
        guard let decoded = try? unsafe MembershipChange.decode(entry.data.span.bytes) else {
            return .unreadable
        }
        var change: ConfigurationChange?
        defer { results.configurations.append((entry.index, change)) }
        guard let wanted = decoded.change else { return nil }
        let outcome: Outcome
        let before = membership.member(wanted.member)
        do {
            changes += try membership.apply(wanted)
            noteForcedRemoval(by: entry)
            events.append(.membership(wanted, before: before))
            // etcd may have refused it for the sake of a learner that this member lacks.
            if membership.hasRefusedLearners { doubtfulEntries.add() }
            changes.append(StoredState.stored(membership.configuration))
            change = ConfigurationChange(wanted.kind, wanted.member)
            outcome = .members(member: membership.member(wanted.member), all: membership.members)
        } catch {
            // etcd may have accepted it.
            doubtfulEntries.add()
            changes += membership.note(wanted, refusedWith: error)
            outcome = .failure(error)
        }
        if isAwaited(decoded.request) {
            results.replies.append(Reply(id: decoded.request, outcome: outcome))
        }
        return nil
    }

    private func noteForcedRemoval(by entry: Entry) {
        guard let (id, removal) = ForcedRemoval.all(in: [entry]).first else { return }
        membership.forcedRemovals[id] = removal
        changes.append(BucketChange(.membersRemoved, key: Array(id.hex.utf8), value: removal.bytes))
    }

    func applyAlarm(in bytes: borrowing RawSpan, _ at: Range<Int>) -> Outcome? {
        let revision = keyspace.currentRevision
        guard let request = try? AlarmRequest(serializedBytes: bytes.copied(at)) else {
            // Earlier releases let every request into the log that `numbers` reads, and these had no effect.
            return numbers(in: bytes, at) == nil ? nil : .alarm(revision: revision, alarms: [])
        }
        let kind = AlarmRecord.Kind(rawValue: request.alarm.rawValue)
        switch request.action {
        case .get:
            return .alarm(revision: revision, alarms: alarms.list(kind))
        case .activate:
            guard let kind else { return .alarm(revision: revision, alarms: []) }
            let alarm = AlarmRecord(member: MemberID(request.memberID), kind: kind)
            if alarms.activate(alarm) {
                changes.append(BucketChange(.alarm, key: alarm.encoded, value: []))
                events.append(.alarmRaised(alarm))
            }
            return .alarm(revision: revision, alarms: [alarm])
        case .deactivate:
            guard let kind else { return .alarm(revision: revision, alarms: []) }
            let alarm = AlarmRecord(member: MemberID(request.memberID), kind: kind)
            guard alarms.deactivate(alarm) else { return .alarm(revision: revision, alarms: []) }
            changes.append(BucketChange(.alarm, key: alarm.encoded, value: nil))
            events.append(.alarmDisarmed(alarm))
            return .alarm(revision: revision, alarms: [alarm])
        case .UNRECOGNIZED:
            return .alarm(revision: revision, alarms: [])
        }
    }

    func applyClusterVersion(in bytes: borrowing RawSpan, _ at: Range<Int>) -> Outcome? {
        guard let request = try? Fields(decoding: bytes, at: at),
            let outcome = setClusterVersion(
                text(request.bytes(MembershipClusterVersionSetRequest.Field.ver)))
        else { return nil }
        if request.number(Announcement.markNumber) != 0 { changes += membership.setHasEtcd(false) }
        return outcome
    }

    private func setClusterVersion(_ text: String) -> Outcome? {
        guard let version = ClusterVersion(text) else { return nil }
        events.append(.clusterVersion(version, before: membership.clusterVersion))
        // A downgrade prepares for members of etcd. No earlier release has a cluster of 3.7 to lower.
        if membership.decidedVersion == .v3_7, version < .v3_7 { noteEtcd() }
        // 3.4 could not apply the entry that ends a downgrade.
        if version == .v3_4, membership.downgrade.enabled {
            changes += membership.setDowngrade(DowngradeTarget(enabled: false, version: ""))
        }
        changes += membership.setClusterVersion(version)
        return .clusterVersion
    }

    /// `Announcement` says how the entry tells which program has written it.
    func applyMemberAttributes(_ entry: EntryRequest, in bytes: borrowing RawSpan) -> Outcome? {
        typealias Field = MembershipClusterMemberAttrSetRequest.Field
        guard let request = try? Fields(decoding: bytes, at: entry.at),
            let attributes = try? Fields(decoding: request.bytes(Field.memberAttributes))
        else { return nil }
        if request.number(Announcement.markNumber) == 0 {
            let isEtcd = RequestIDs.loop(of: entry.id) != Announcement.loop
            if isEtcd { noteEtcd() } else { changes += membership.setHasEtcd(false) }
        }
        adopt(origin: UInt64(bitPattern: request.number(Announcement.originNumber)))
        setAttributes(
            of: MemberID(UInt64(bitPattern: request.number(Field.memberID))),
            name: text(attributes.bytes(MembershipAttributes.Field.name)),
            clientURLs: attributes.all(MembershipAttributes.Field.clientURLs).map(text))
        return .memberAttributes
    }

    /// etcd keeps no origin, so from now on a member without one may be of this history.
    private func noteEtcd() {
        changes += membership.setHasEtcd(true)
        membership.origin &= ~History.restoredBit
    }

    /// The first origin that is announced stays.
    private func adopt(origin: UInt64) {
        if membership.origin == 0 { membership.origin = origin & ~History.restoredBit }
    }

    private func setAttributes(of id: MemberID, name: String, clientURLs: [String]) {
        changes += membership.setAttributes(of: id, name: name, clientURLs: clientURLs)
        if let member = membership.member(id) { events.append(.published(member)) }
    }

    func applyDowngrade(in bytes: borrowing RawSpan, _ at: Range<Int>) -> Outcome? {
        guard let request = try? Fields(decoding: bytes, at: at) else { return nil }
        typealias Field = MembershipDowngradeInfoSetRequest.Field
        let isEnabled = request.number(Field.enabled) != 0
        let target = DowngradeTarget(
            enabled: isEnabled, version: isEnabled ? text(request.bytes(Field.ver)) : "")
        changes += membership.setDowngrade(target)
        events.append(.downgrade(target))
        return .downgradeInfo
    }

    /// Applies the two requests that have a v2 form up to etcd 3.5: attributes of members and the version of
    /// the cluster.
    ///
    /// All others concern the keys of the v2 API, which are not served here and have no effect on the rest of
    /// the state. Any client of an etcd with --enable-v2 can write them, so they do not stop the member.
    func applyV2(_ request: BareRequest, into results: inout ApplyResults) -> InapplicableEntry.Reason? {
        let parts = request.path.split(separator: "/", omittingEmptySubsequences: false)
        let outcome: Outcome?
        if request.method == "PUT", request.path == "/0/version" {
            outcome = setClusterVersion(request.value)
        } else if request.method == "PUT", parts.count == 5, parts[..<3] == ["", "0", "members"],
            parts[4] == "attributes"
        {
            outcome = applyV2Attributes(request, of: MemberID(hex: parts[3]))
        } else {
            if ["PUT", "POST"].contains(request.method), request.path.hasPrefix("/1/"),
                toldVersion2Keys.count < Self.toldVersion2KeysMax,
                toldVersion2Keys.insert("/\(parts[2])").inserted
            {
                events.append(.version2Write(consistentIndex + 1, key: "/\(parts[2])"))
            }
            return nil
        }
        guard let outcome else { return .unreadable }
        if isAwaited(request.id) { results.replies.append(Reply(id: request.id, outcome: outcome)) }
        return nil
    }

    private func applyV2Attributes(_ request: BareRequest, of id: MemberID?) -> Outcome? {
        guard let id, let value = JSONValue(parsing: Array(request.value.utf8)) else { return nil }
        if RequestIDs.loop(of: request.id) != Announcement.loop { noteEtcd() }
        adopt(origin: value["origin"]?.unsigned ?? 0)
        setAttributes(of: id, name: value["name"]?.text ?? "", clientURLs: value["clientURLs"]?.texts ?? [])
        return .memberAttributes
    }

    private func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}

extension MembershipChange {
    /// The kind of the change in Raft's configuration.
    var kind: ConfigurationChange.Kind {
        switch self {
        case .add(let member): member.isLearner ? .addLearnerNode : .addNode
        case .promote: .addNode
        case .remove: .removeNode
        case .update: .updateNode
        }
    }
}
