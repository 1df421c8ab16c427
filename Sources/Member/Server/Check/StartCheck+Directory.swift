import DaemonConfiguration
import Glibc
import Journal
import Pacing
import Peers
import Raft
import Recovery
import Store
import TLS
import Transfer

// What the data directory holds, whether there is room for a start, and of which cluster it is.
extension StartCheck {
    /// Returns nil if the directory cannot be used.
    mutating func surveyDirectory(_ identity: TLSIdentity?) -> DirectorySurvey? {
        checkPermissions()
        var failure: BootError?
        // A running member may be halfway through a write, or remove an old file while it is being read.
        for _ in 1...3 {
            do throws(BootError) {
                try booter().refuseBootstrapBesideEtcd()
                let recovery = booter(identity).recovery
                let (survey, plan) = try recovery.plan(recovery.survey)
                if let loss = plan.loss {
                    failure = .lost(loss, advice: "Put the file back if you can. " + Self.describe(plan))
                    continue
                }
                data.add(.fact, "\(directory.absoluteRoot) \(describe(survey, plan))")
                if let damage = survey.damage {
                    data.add(.warning, "\(damage). Unless its peers repair that, the member serves the rest")
                }
                return survey
            } catch {
                failure = error
            }
        }
        if case .lost(let loss, nil) = failure {
            var advice = "Put the file back, or replace the member (docs/operating/members.md)"
            if configuration.mayHeal, !booter().recovery.findsEtcd {
                advice += ". In a cluster of three or more voters, a start waits for the others, and heals"
            }
            failure = .lost(loss, advice: advice)
        }
        if let failure { data.add(.problem, "\(failure)") }
        return nil
    }

    private static func describe(_ plan: StartPlan) -> String {
        "A start "
            + (plan.steps.isEmpty ? "goes on with it as it is" : plan.steps.joined(separator: ", then "))
    }

    private func describe(_ survey: DirectorySurvey, _ plan: StartPlan) -> String {
        let member = survey.localID.map { "member \($0.hex)" } ?? "a member"
        switch survey.content {
        case .nothing where configuration.cluster.initialState == .auto:
            let source = configuration.archive.restoreSource
            return "holds no member. A start returns to a cluster that knows it. If no member has data, it "
                + (source.isEmpty ? "founds a new, empty cluster" : "restores \(source)")
        case .nothing:
            let isFounder = configuration.cluster.initialState == .new
            return "holds no member. A start \(isFounder ? "founds a new, empty" : "joins a running") cluster"
        case .own: return "holds \(member) of this server. \(Self.describe(plan))"
        case .etcd(_, let version):
            let cluster = version.map { ", in a cluster of version \($0.shortText)" } ?? ""
            return "holds \(member) of etcd\(cluster). \(Self.describe(plan))"
        }
    }

    private mutating func checkPermissions() {
        let folders = [
            directory.root, directory.member, directory.snapshots, parent(of: directory.wal),
        ]
        let files = [directory.wal, directory.database].filter { FileStamp($0) != nil }
        for path in folders.map(Self.nearestExisting) + files where unsafe access(path, R_OK | W_OK) != 0 {
            data.add(
                .problem,
                "cannot write to \(path): \(text(of: errno)). Run the check as the user of the service, and "
                    + "let that user write there")
        }
    }

    /// The path itself, or the folder in which a start would create it.
    private static func nearestExisting(_ path: String) -> String {
        let above = parent(of: path)
        return unsafe access(path, F_OK) != 0 && errno == ENOENT && above != path
            ? nearestExisting(above) : path
    }

    mutating func checkSpace(for survey: DirectorySurvey?) {
        var size: UInt64 = 0
        if case .etcd(let path, _) = survey?.content { size = convertedSize(path) }
        let volume = booter().recovery.measureVolume(of: survey, growth: PackedSize(size))
        let room = Space(at: Self.nearestExisting(directory.snapshots)).room(
            forDatabaseOf: size, purged: UInt64(volume.purgeable.bytes))
        if room.isEnough {
            space.add(.fact, room.text)
        } else {
            space.add(.problem, room.text + ". Free some space, or enlarge the disk")
        }
        guard volume.missing > 0 else { return }
        space.add(
            .warning,
            "the volume is \((volume.missing.bytes + 999_999) / 1_000_000) MB too small for the database, "
                + "its snapshots and the WAL, so snapshots may be left out (docs/operating/sizing.md)")
    }

    /// The largest size that an etcd's database can have after its conversion. This reads all its records.
    private mutating func convertedSize(_ path: String) -> UInt64 {
        let before = FileStamp(path)
        do throws(TransferError) {
            return try StateSource(path: path).databaseSizeMax()
        } catch  where FileStamp(path) == before {
            data.add(.problem, "\(error). Replace the member (docs/operating/members.md)")
        } catch {
            data.add(.warning, "not all records could be read, because etcd keeps writing to \(path)")
        }
        return (try? StateSource(path: path).size) ?? 0
    }

    func storedCluster(_ survey: DirectorySurvey) -> Cluster {
        cluster(of: survey.members, localID: survey.localID)
    }

    private func cluster(of members: [ClusterMember], localID: MemberID?) -> Cluster {
        let own = members.first { $0.id == localID }
        return Cluster(
            ownURLs: own?.parsedPeerURLs ?? configuration.cluster.advertisePeerURLs,
            others: members.filter { $0.id != localID }, localID: own?.id)
    }

    /// Takes the members from the data directory, from the running members or from the flags.
    mutating func findCluster(_ survey: DirectorySurvey?, _ identity: TLSIdentity?) -> Cluster {
        if let survey, survey.isOfEtcd, !survey.members.isEmpty { return storedCluster(survey) }
        let listed = (try? InitialCluster.parse(configuration.cluster.initialCluster).members) ?? []
        var found = Cluster(ownURLs: configuration.cluster.advertisePeerURLs)
        for (place, member) in listed.enumerated() where member.name != configuration.member.name {
            let urls = member.peerURLs.map(\.description)
            found.others.append(
                ClusterMember(id: .init(UInt64(place + 1)), peerURLs: urls, name: member.name))
        }
        guard let survey else { return found }
        if case .nothing = survey.content { return checkFirstStart(found, identity) }
        let urls = found.ownURLs.map(\.description) + found.others.flatMap(\.peerURLs)
        let reports = PeerReports(asking: urls, about: survey, security: identity, within: patience)
        guard let id = survey.localID, let view = reports.running.first(where: { $0.lists(id) }) else {
            found.localID = survey.localID
            return found
        }
        return cluster(of: view.members, localID: survey.localID)
    }

    /// Finds the identity of a member without a log as a start does. `listed` is what the flags say.
    private mutating func checkFirstStart(_ listed: Cluster, _ identity: TLSIdentity?) -> Cluster {
        var found = listed
        found.isNew = configuration.cluster.initialState != .existing
        let ownURLs = found.ownURLs.map(\.description)
        let reports = PeerReports(asking: ownURLs, about: nil, security: identity, within: patience)
        if let url = ownURLs.first(where: { reports[[$0]].running != nil }) {
            data.add(
                .problem,
                "a member is serving at \(url), but not from this directory. Name its data directory "
                    + "with --data-dir")
            return found
        }
        guard configuration.cluster.discovery.endpoints.isEmpty else {
            peers.add(.warning, "--discovery-endpoints is not asked, because that would register the member")
            return found
        }
        do throws(BootError) {
            found.others = try booter(identity).newcomer().others
        } catch .configuration(let text) {
            flags.add(.problem, text)
        } catch {
            peers.add(.problem, "\(error)")
        }
        return found
    }
}
