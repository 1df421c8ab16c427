import Glibc
import Journal
import Raft

let someone = LogMetadata(memberID: MemberID(0x2ca4_69ed_f1cf_c7a5), clusterID: 0x3ef9_ef4a_da62_bbf4)

func state(term: UInt64, vote: UInt64 = 0, commit: UInt64) -> HardState {
    HardState(term: Term(term), vote: vote == 0 ? nil : MemberID(vote), commit: LogIndex(commit))
}

/// The whole content of a file.
func contents(_ path: String, on disk: any Disk = SystemDisk()) throws -> [UInt8] {
    let file = try disk.open(path, .read)
    defer { disk.close(file) }
    var bytes: [UInt8] = []
    try disk.read(file, at: 0, count: Int(disk.size(file)), into: &bytes)
    return bytes
}

/// Makes a file of these bytes.
func write(_ bytes: [UInt8], to path: String, on disk: any Disk = SystemDisk()) throws {
    let file = try disk.open(path, .create(permissions: 0o600))
    defer { disk.close(file) }
    try unsafe disk.write(file, at: 0, bytes.span.bytes)
}
