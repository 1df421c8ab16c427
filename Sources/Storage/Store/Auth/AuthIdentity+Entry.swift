import EtcdAPI

extension AuthIdentity {
    /// The data of an entry in which this user makes an encoded request.
    package func entry(_ kind: InternalRaftRequest.Kind, _ request: [UInt8], id: UInt64) -> [UInt8] {
        var data: [UInt8] = []
        // The span does not outlive `request`.
        unsafe data.appendInternalRaftRequest(
            kind, request.span.bytes, id: id, username: user, authRevision: revision)
        return data
    }
}
