import Raft
import Wire

extension ConfigurationState {
    /// As etcd stores and prints it: `{"voters":[1,2],"learners":[3],"auto_leave":false}`, without the lists
    /// that are empty.
    package var json: String {
        JSONWriter.object { json in
            for (name, list) in [
                ("voters", voters), ("learners", learners), ("voters_outgoing", votersOutgoing),
                ("learners_next", learnersNext),
            ] {
                json.array(name, omitEmpty: list) { $0.number(nil, $1.rawValue) }
            }
            json.flag("auto_leave", autoLeave)
        }.string
    }
}
