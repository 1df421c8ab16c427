import Journal
import Net
import Recovery
import RunningMember
import Telemetry

/// Gives each driver of a member a thread of the kernel.
struct KernelRunner: ThreadRunner, Sendable {
    let member: Member
    let assembly: MemberAssembly
    let runPeers: @Sendable () -> Void

    private var links: MemberLinks { member.links }
    private var threads: MemberThreads { member.threads }

    func start(_ thread: MemberThread) throws {
        switch thread {
        case .loops, .archive: break
        case .peers: try threads.start("peers", runPeers)
        case .catchUp:
            try threads.start("catch-up") {
                var driver = assembly.makeCatchUpDriver()
                driver.run()
            }
        case .flush: try threads.start("flush") { assembly.makeFlushDriver().run() }
        case .snapshot: try threads.start("snapshot") { runSnapshots() }
        case .maintenance:
            try threads.start("maintenance") {
                var thread = MaintenanceThread(links)
                thread.run()
            }
        case .pools:
            for (name, queue) in links.switchboard.pools {
                for index in queue.bells.indices {
                    try threads.start("\(name)-\(index)") { queue.run(index, links.switchboard) }
                }
            }
        case .journal:
            try threads.start("journal") {
                var driver = assembly.makeJournalDriver { member.archive?.claims ?? [] }
                driver.run()
            }
        case .apply:
            try threads.start("apply") {
                ApplyDriver.run(assembly.workers.apply, links.switchboard, links.backlogs)
            }
        case .replica:
            try threads.start("replica") {
                ReplicaDriver.run(
                    assembly.workers.replica, bell: links.switchboard.replicaBell,
                    tickInterval: links.settings.heartbeatInterval)
            }
        case .background:
            try threads.start("scrub") { member.scrubber.run() }
            try member.startRenewal()
            if let tracer = member.telemetry.tracer {
                try threads.start("traces") { tracer.export(links.logger) }
            }
        }
    }

    private func runSnapshots() {
        let disk = MeasuringDisk(snapshots: links.metrics.snapshots, over: links.volume.disk)
        let directory = SnapshotDirectory(member.directory.snapshots, disk: disk)
        assembly.makeSnapshotDriver(into: directory).run()
    }

    func stop() { assembly.stop(on: self) }

    func join(_ thread: MemberThread) {
        let sockets = member.sockets
        switch thread {
        case .loops:
            for index in 0..<links.settings.loopCount { threads.join("loop-\(index)") }
            // A connection that has outlasted its loop still refers to the sockets, so they are closed here.
            for port in sockets.client + sockets.web + sockets.metrics { port.socket.close() }
        case .peers:
            threads.join("peers")
            for port in sockets.peer { port.socket.close() }
            threads.join("ready")
        case .catchUp: threads.join("catch-up")
        case .flush: threads.join("flush")
        case .snapshot: threads.join("snapshot")
        case .maintenance: threads.join("maintenance")
        case .journal: threads.join("journal")
        case .apply: threads.join("apply")
        case .replica: threads.join("replica")
        case .pools:
            for (name, queue) in links.switchboard.pools {
                for index in queue.bells.indices { threads.join("\(name)-\(index)") }
            }
        case .background:
            // The last spans are sent while the other threads end.
            member.telemetry.tracer?.stop()
            member.endOfRenewal.send()
            member.scrubber.stop()
            member.paging.stop()
            for name in ["scrub", "paging", "renewal"] { threads.join(name) }
        case .archive:
            member.archive?.stop()
            threads.join("archive-base")
        }
    }
}
