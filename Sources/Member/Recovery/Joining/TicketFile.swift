import Glibc
import Journal

/// The file `member/ticket`, by which a bootstrap or a replacement survives the crash of any member
/// (`EmptyStart`). Earlier releases read only its first line.
///
///     <ticket in hexadecimal, or "spent">[ <proof>]
///     [<claim>]
///
/// It needs no checksum: a damaged ticket is in no proof, so the member heals.
struct TicketFile {
    /// Nil once the member has run, and so may have promised something.
    var ticket: UInt64?
    /// Set from the moment at which the member has decided to bootstrap a cluster.
    var proof: BootstrapProof?
    /// Set while the member waits to take the place of another.
    var claim: PeerReport.Claim?
    private let path: String
    private let disk: any Disk

    private static let sizeMax = 1 << 16

    /// A missing file has neither ticket nor proof.
    init(in directory: DataDirectory, on disk: any Disk) throws(BootError) {
        path = directory.member + "/ticket"
        self.disk = disk
        let bytes = try disk.beginning(of: path, size: Self.sizeMax) ?? []
        let words = String(decoding: bytes.prefix { $0 >= 0x20 && $0 < 0x7f }, as: UTF8.self)
            .split(separator: " ", maxSplits: 1)
        ticket = words.first.flatMap { UInt64($0, radix: 16) }
        proof = words.dropFirst().first.flatMap { BootstrapProof($0) }
        let secondLine = bytes.split(separator: UInt8(ascii: "\n")).dropFirst().first
        claim = secondLine.flatMap { PeerReport.Claim(String(decoding: $0, as: UTF8.self)) }
    }

    func write() throws(BootError) {
        let words = [ticket.map { String($0, radix: 16) } ?? "spent", proof?.text].compactMap(\.self)
        let lines = [words.joined(separator: " "), claim?.text].compactMap(\.self)
        let bytes = Array((lines.joined(separator: "\n") + "\n").utf8)
        try onDisk(disk.replace(path, by: bytes))
    }
}

extension Disk {
    /// The first bytes of a file, or nil if there is no such file.
    package func beginning(of path: String, size: Int) throws(BootError) -> [UInt8]? {
        var bytes: [UInt8] = []
        do throws(DiskError) {
            let file = try open(path, .read)
            defer { close(file) }
            try read(file, at: 0, count: size, into: &bytes)
        } catch {
            guard error.errno == ENOENT else { throw .disk(error) }
            return nil
        }
        return bytes
    }
}
