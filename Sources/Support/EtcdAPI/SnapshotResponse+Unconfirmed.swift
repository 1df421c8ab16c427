extension SnapshotResponse {
    /// A field that etcd's message does not have, and that its clients pass over. It is true in a backup that
    /// may lack answered writes, because its member has reached no majority.
    package static let unconfirmedNumber = 100
}
