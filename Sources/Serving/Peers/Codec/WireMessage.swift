import Journal
import Raft
import Wire

/// A raftpb.Message as its fields; `Message` says what they mean.
///
///     1 type  2 to  3 from  4 term  5 logTerm  6 index  7 entries*  8 commit
///     9 snapshot {1 data, 2 metadata}  10 reject  11 rejectHint  12 context
///     (newer libraries add 13 vote and 14 responses)
///     only between our members, and only if set: 103 snapshotSize, and the `Remarks` from 100 on
///
/// Written as etcd writes it (proto2 through gogo): every scalar also when zero, the snapshot also when
/// there is none, entries and context only when there are any. Read with any of them missing, in any
/// order, and with fields that are not known here.
struct WireMessage: Equatable {
    /// Raw values are raftpb.MessageType's; those that never travel are left out.
    enum Kind: UInt64 {
        case proposal = 2
        case append = 3
        case appendResponse = 4
        case vote = 5
        case voteResponse = 6
        case snapshot = 7
        case heartbeat = 8
        case heartbeatResponse = 9
        case transferLeader = 13
        case timeoutNow = 14
        case readIndex = 15
        case readIndexResponse = 16
        case preVote = 17
        case preVoteResponse = 18

        /// As etcd's raft calls it.
        var name: String {
            switch self {
            case .proposal: "MsgProp"
            case .append: "MsgApp"
            case .appendResponse: "MsgAppResp"
            case .vote: "MsgVote"
            case .voteResponse: "MsgVoteResp"
            case .snapshot: "MsgSnap"
            case .heartbeat: "MsgHeartbeat"
            case .heartbeatResponse: "MsgHeartbeatResp"
            case .transferLeader: "MsgTransferLeader"
            case .timeoutNow: "MsgTimeoutNow"
            case .readIndex: "MsgReadIndex"
            case .readIndexResponse: "MsgReadIndexResp"
            case .preVote: "MsgPreVote"
            case .preVoteResponse: "MsgPreVoteResp"
            }
        }
    }

    var kind: Kind
    var to: UInt64 = 0
    var from: UInt64 = 0
    var term: UInt64 = 0
    var logTerm: UInt64 = 0
    var index: UInt64 = 0
    var entries: [Entry] = []
    var commit: UInt64 = 0
    var snapshot: SnapshotMetadata?
    /// The v2 tree in a snapshot of etcd's form.
    var snapshotData: [UInt8] = []
    var isReject = false
    var rejectHint: UInt64 = 0
    var context: [UInt8] = []
    var remarks = Remarks()
    /// About the bytes that follow the envelope of a snapshot; 0 if that is not told.
    var snapshotSize: UInt64 = 0

    init(_ kind: Kind) { self.kind = kind }
}

extension [UInt8] {
    /// A raftpb.Message.
    mutating func append(_ message: WireMessage) {
        appendField(1, always: message.kind.rawValue)
        appendField(2, always: message.to)
        appendField(3, always: message.from)
        appendField(4, always: message.term)
        appendField(5, always: message.logTerm)
        appendField(6, always: message.index)
        for entry in message.entries {
            appendBytesTag(7)
            appendVarint(UInt64(entry.encodedSize))
            append(entry)
        }
        appendField(8, always: message.commit)
        if let snapshot = message.snapshot {
            var inner: [UInt8] = []
            // Safe: the span ends with the call.
            unsafe inner.appendSnapshot(snapshot, data: message.snapshotData.span.bytes)
            appendField(9, always: inner)
        } else {
            append(contentsOf: Self.noSnapshot)
        }
        appendField(10, always: message.isReject ? 1 : 0)
        appendField(11, always: message.rejectHint)
        if !message.context.isEmpty { appendField(12, always: message.context) }
        appendField(100, message.remarks.claim?.rawValue ?? 0)
        appendField(101, message.remarks.incomingSnapshot?.rawValue ?? 0)
        appendField(102, message.remarks.stallTicks)
        appendField(103, message.snapshotSize)
        appendField(104, message.remarks.snapshotIdleTicks)
        appendField(105, message.remarks.priority)
        appendField(106, message.remarks.reach ?? 0)
        appendField(107, UInt64(message.remarks.isUnfit ? 1 : 0))
        appendField(108, message.remarks.healer?.rawValue ?? 0)
        appendField(109, message.remarks.applied?.rawValue ?? 0)
        appendField(110, message.remarks.received?.rawValue ?? 0)
        appendField(111, UInt64(message.remarks.isDiskStalled ? 1 : 0))
        appendField(112, UInt64(message.remarks.isSendingSnapshot ? 1 : 0))
        if let backlog = message.remarks.backlog { appendField(113, always: UInt64(backlog)) }
        appendField(114, UInt64(message.remarks.writeRate))
        appendField(115, UInt64(message.remarks.isLeftBehind ? 1 : 0))
        appendField(116, message.remarks.askerTerm?.rawValue ?? 0)
        appendField(117, message.remarks.durable?.rawValue ?? 0)
        appendField(118, UInt64(message.remarks.takesDurable ? 1 : 0))
        appendField(119, message.remarks.memory?.rawValue ?? 0)
    }

    /// Field 9 of a message without a snapshot: empty metadata with an empty configuration, zeros included.
    private static let noSnapshot: [UInt8] = [
        0x4a, 0x0a, 0x12, 0x08, 0x0a, 0x02, 0x28, 0x00, 0x10, 0x00, 0x18, 0x00,
    ]
}

extension WireMessage {
    /// Reads a raftpb.Message; nil for a kind that members of this version never send. Such a message comes
    /// from a newer member or by a fault, and can be ignored.
    static func decode(_ bytes: borrowing RawSpan) throws(MessageError) -> WireMessage? {
        var cursor = WireCursor()
        var kind: UInt64 = 0
        var message = WireMessage(.append)
        while let field = try cursor.nextField(in: bytes) {
            switch field.number {
            case 1: kind = try field.number(1)
            case 2: message.to = try field.number(2)
            case 3: message.from = try field.number(3)
            case 4: message.term = try field.number(4)
            case 5: message.logTerm = try field.number(5)
            case 6: message.index = try field.number(6)
            case 7: message.entries.append(try Entry.received(bytes.extracting(field.bytes(7))))
            case 8: message.commit = try field.number(8)
            case 9: try message.takeSnapshot(bytes.extracting(field.bytes(9)))
            case 10: message.isReject = try field.number(10) != 0
            case 11: message.rejectHint = try field.number(11)
            case 12: message.context = bytes.extracting(try field.bytes(12)).copied()
            case 100: message.remarks.claim = LogIndex(try field.number(100))
            case 101: message.remarks.incomingSnapshot = LogIndex(try field.number(101))
            case 102: message.remarks.stallTicks = try field.number(102)
            case 103: message.snapshotSize = try field.number(103)
            case 104: message.remarks.snapshotIdleTicks = try field.number(104)
            case 105: message.remarks.priority = try field.number(105)
            case 106: message.remarks.reach = try field.number(106)
            case 107: message.remarks.isUnfit = try field.number(107) != 0
            case 108: message.remarks.healer = MemberID(try field.number(108))
            case 109: message.remarks.applied = LogIndex(try field.number(109))
            case 110: message.remarks.received = LogIndex(try field.number(110))
            case 111: message.remarks.isDiskStalled = try field.number(111) != 0
            case 112: message.remarks.isSendingSnapshot = try field.number(112) != 0
            case 113: message.remarks.backlog = UInt32(clamping: try field.number(113))
            case 114: message.remarks.writeRate = UInt32(clamping: try field.number(114))
            case 115: message.remarks.isLeftBehind = try field.number(115) != 0
            case 116: message.remarks.askerTerm = Term(try field.number(116))
            case 117: message.remarks.durable = LogIndex(try field.number(117))
            case 118: message.remarks.takesDurable = try field.number(118) != 0
            case 119: message.remarks.memory = VoterMemory(rawValue: try field.number(119))
            default: break
            }
        }
        guard let known = Kind(rawValue: kind) else { return nil }
        message.kind = known
        return message
    }
}

extension Entry {
    /// Bytes of the raftpb.Entry that `[UInt8].append(_: Entry)` writes.
    var encodedSize: Int {
        4 + varintSize(term.rawValue) + varintSize(index.rawValue)
            + (data.isEmpty ? 0 : 1 + varintSize(UInt64(data.count)) + data.count)
    }

    /// Reads a raftpb.Entry of a peer; the data is copied here, once.
    static func received(_ bytes: borrowing RawSpan) throws(MessageError) -> Entry {
        var cursor = WireCursor()
        var kind: UInt64 = 0, term: UInt64 = 0, index: UInt64 = 0, data = 0..<0
        while let field = try cursor.nextField(in: bytes) {
            switch field.number {
            case 1: kind = try field.number(1)
            case 2: term = try field.number(2)
            case 3: index = try field.number(3)
            case 4: data = try field.bytes(4)
            default: break
            }
        }
        guard let kind = Kind(rawValue: kind) else { throw .field(1) }
        return Entry(
            id: EntryID(term: Term(term), index: LogIndex(index)), kind: kind,
            data: bytes.extracting(data).copied())
    }
}

extension WireMessage {
    /// Reads a peer's raftpb.Snapshot, unless it is the empty one of every other message.
    fileprivate mutating func takeSnapshot(_ bytes: borrowing RawSpan) throws(MessageError) {
        guard bytes.byteCount > 0 else { return }
        var (metadata, data) = try SnapshotMetadata.ofSnapshot(bytes)
        if metadata.id.index == LogIndex(0) { return }
        try metadata.configuration.sort()
        (snapshot, snapshotData) = (metadata, bytes.extracting(data).copied())
    }
}

extension ConfigurationState {
    /// Puts the lists in ascending order; a member twice in one of them is refused.
    fileprivate mutating func sort() throws(MessageError) {
        for list in [\Self.voters, \.learners, \.votersOutgoing, \.learnersNext] {
            self[keyPath: list].sort()
            let members = self[keyPath: list]
            guard zip(members, members.dropFirst()).allSatisfy(<) else { throw .field(9) }
        }
    }
}

extension WireCursor {
    fileprivate mutating func nextField(in bytes: borrowing RawSpan) throws(MessageError) -> WireField? {
        do throws(WireError) { return try next(in: bytes) } catch { throw .wire(error) }
    }
}

extension WireField {
    fileprivate func number(_ field: Int) throws(MessageError) -> UInt64 {
        guard case .varint(let value) = value else { throw .field(field) }
        return value
    }

    fileprivate func bytes(_ field: Int) throws(MessageError) -> Range<Int> {
        guard case .bytes(let range) = value else { throw .field(field) }
        return range
    }
}
