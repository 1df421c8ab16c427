/// Reads files of the copy in another store.
package protocol RemoteStore: Sendable {
    /// Returns the first `size` bytes of those files that can be read, joined in any order.
    func heads(in folder: String, of names: [String], size: Int) throws -> [UInt8]
    /// Returns the whole files, joined in any order.
    func contents(of names: [String], in folder: String) throws -> [UInt8]
}

/// A file that the store lists and has not delivered. That says nothing about the history in it.
package struct UnreadFile: Error {
    /// The path below the top of the copy.
    package let path: String

    init(_ name: FileName, in folder: ListedFolder) { path = folder.path(of: name.text) }
}

extension RemoteStore {
    /// Returns the headers that can be read and are sound.
    func headers(of names: [FileName], in folder: ListedFolder) throws -> [FileName: FileHeader] {
        if names.isEmpty { return [:] }
        var rest = try heads(in: folder.path, of: names.map(\.text), size: FileHeader.size)[...]
        var headers: [FileName: FileHeader] = [:]
        while rest.count >= FileHeader.size {
            let header = try? FileHeader(Array(rest.prefix(FileHeader.size)), path: "")
            if let header { headers[header.name] = header }
            rest.removeFirst(header == nil ? 1 : FileHeader.size)
        }
        return headers
    }
}
