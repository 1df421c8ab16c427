import EtcdAPI
import Journal
import Logging
import Raft
import Replication
import Store

/// Logs the events of the state machine that concern the cluster, in the words of etcd.
struct StateLog {
    let localID: MemberID
    let clusterID: UInt64
    let logger: Logger

    func report(_ event: StateEvent) {
        switch event {
        case .membership(let change, let before): report(change, before)
        case .published(let member):
            info(
                "member published its attributes",
                [
                    "member-id": "\(member.id.hex)", "member-name": "\(member.name)",
                    "client-urls": Self.list(member.clientURLs),
                ])
        case .clusterVersion(let version, nil):
            info("set initial cluster version", ["cluster-version": "\(version.text)"])
        case .clusterVersion(let version, let before?):
            if version == before { return }
            info("updated cluster version", ["from": "\(before.text)", "to": "\(version.text)"])
        case .downgrade(let target):
            let message: Logger.Message = target.enabled ? "downgrade is enabled" : "downgrade is cancelled"
            info(message, ["target-version": "\(target.version)"])
        case .version2Write(let index, let key):
            logger.warning(
                "a client of etcd writes keys of the v2 API, which this member does not keep",
                metadata: [
                    "entry-index": .stringConvertible(index.rawValue), "key": "\(key)",
                    "next": "copy them now: a member of etcd loses them with a snapshot from this server",
                ])
        case .alarmRaised(let alarm):
            logger.warning("alarm raised", metadata: Self.fields(of: alarm))
        case .alarmDisarmed(let alarm): logger.info("alarm disarmed", metadata: Self.fields(of: alarm))
        case .compacted(let revision):
            logger.info("compact tree index", metadata: ["revision": .stringConvertible(revision)])
        case .bumped(let bump):
            logger.warning(
                "writes may be lost; raised the revision, compacted the history and retired all leases",
                metadata: [
                    "cause": "\(bump.cause)", "writes-lost-after-revision": .stringConvertible(bump.kept),
                    "revision": .stringConvertible(bump.revision),
                ])
        case .auth(let kind, let subject, let object):
            report(kind, Self.text(subject), Self.text(object))
        }
    }

    private func info(_ message: Logger.Message, _ fields: Logger.Metadata) {
        let identity: Logger.Metadata = [
            "cluster-id": "\(String(clusterID, radix: 16))", "local-member-id": "\(localID.hex)",
        ]
        logger.info(message, metadata: identity.merging(fields) { $1 })
    }

    private func report(_ change: MembershipChange, _ before: ClusterMember?) {
        switch change {
        case .add(let member):
            info(
                "added member",
                [
                    "added-peer-id": "\(member.id.hex)", "added-peer-peer-urls": Self.list(member.peerURLs),
                    "added-peer-is-learner": .stringConvertible(member.isLearner),
                ])
        case .promote(let id): info("promote member", ["promoted-member-id": "\(id.hex)"])
        case .remove(let id):
            info(
                "removed member",
                [
                    "removed-remote-peer-id": "\(id.hex)",
                    "removed-remote-peer-urls": Self.list(before?.peerURLs ?? []),
                ])
        case .update(let id, let urls):
            info(
                "updated member",
                [
                    "updated-remote-peer-id": "\(id.hex)", "updated-remote-peer-urls": Self.list(urls),
                ])
        }
    }

    private func report(_ kind: InternalRaftRequest.Kind, _ subject: String, _ object: String) {
        let user: Logger.Metadata = ["user-name": "\(subject)"]
        let role: Logger.Metadata = ["role-name": "\(subject)"]
        switch kind {
        case .authEnable: logger.info("enabled authentication")
        case .authDisable: logger.info("disabled authentication")
        case .authUserAdd: logger.info("added a user", metadata: user)
        case .authUserDelete: logger.info("deleted a user", metadata: user)
        case .authUserChangePassword: logger.info("changed a password of a user", metadata: user)
        case .authUserGrantRole:
            logger.info(
                "granted a role to a user",
                metadata: ["user-name": "\(subject)", "added-role-name": "\(object)"])
        case .authUserRevokeRole:
            logger.info(
                "revoked a role from a user",
                metadata: ["user-name": "\(subject)", "revoked-role-name": "\(object)"])
        case .authRoleAdd: logger.info("created a role", metadata: role)
        case .authRoleDelete: logger.info("deleted a role", metadata: role)
        case .authRoleGrantPermission:
            logger.info(
                "granted/updated a permission to a role",
                metadata: ["role-name": "\(subject)", "key": "\(object)"])
        case .authRoleRevokePermission:
            logger.info(
                "revoked a permission on range", metadata: ["role-name": "\(subject)", "key": "\(object)"])
        default:
            fatalError(
                "A request of kind \(kind) was logged as a change of users and roles, which it is not.")
        }
    }

    private static func fields(of alarm: AlarmRecord) -> Logger.Metadata {
        ["alarm": alarm.kind == .noSpace ? "NOSPACE" : "CORRUPT", "from": "\(alarm.member.hex)"]
    }

    private static func list(_ texts: [String]) -> Logger.MetadataValue { .array(texts.map { "\($0)" }) }

    private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}
