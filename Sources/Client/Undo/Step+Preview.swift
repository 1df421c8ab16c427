import EtcdAPI
import FoundationEssentials
import KubernetesObjects
import Wire

extension Step {
    package struct Details {
        package var old: String?
        package var new: String?
        package var difference: [String]?
    }

    /// A longer value is shown in part.
    static let previewSize = 72
    /// So many equal bytes are shown before the first difference.
    private static let leadSize = 24
    /// The difference of two objects is cut after so many lines, and each line after so many characters.
    private static let linesMax = 40
    private static let columnsMax = 160

    /// The lines of YAML in which a change of a Kubernetes object shows, as `differences` marks them. It is
    /// nil for other steps, and if only hidden fields or the lease change.
    var objectDifference: [String]? {
        guard action == .change, let old = Self.yaml(of: present), let new = Self.yaml(of: pair) else {
            return nil
        }
        let lines = differences(from: old, to: new)
        if lines.isEmpty { return nil }
        let shown = lines.prefix(Self.linesMax).map {
            $0.count > Self.columnsMax ? $0.prefix(Self.columnsMax) + "..." : $0
        }
        return shown.count == lines.count ? shown : shown + ["  ... (\(lines.count) lines in all)"]
    }

    /// All lines in which two texts differ. It is nil where the previews show as much, for other bytes, and
    /// for objects of Kubernetes, which may be Secrets.
    func textDifference(sizeMax: Int) -> [String]? {
        let values = [present.value, pair.value]
        guard action.writes, values.contains(where: { $0.count > Self.previewSize || $0.contains(0x0a) }),
            values.allSatisfy({ $0.count <= sizeMax && Self.isText($0) }),
            values.allSatisfy({ KubernetesObject(Array($0)) == nil })
        else { return nil }
        // The end of the last line is shown only if it is a change.
        let showsEnd = action == .change && (present.value.last == 0x0a) != (pair.value.last == 0x0a)
        let sides = values.map { value in
            let lines = value.split(separator: 0x0a, omittingEmptySubsequences: false).map(Self.shown)
            return Array(lines.dropLast(value.last ?? 0x0a == 0x0a && !showsEnd ? 1 : 0))
        }
        return differences(from: sides[0], to: sides[1])
    }

    static func isText(_ value: Data) -> Bool {
        !value.contains(0) && String(validating: value, as: UTF8.self) != nil
    }

    /// A line is in quotes if some of it could not be seen.
    private static func shown(_ line: Data) -> String {
        let text = String(decoding: line, as: UTF8.self)
        let isPlain = text.split(separator: "\t").allSatisfy { String($0).oneLine == $0 }
        return isPlain && line.last ?? 0xff > 0x20 && line.first != 0x22 ? text : goQuoted(line)
    }

    private static func yaml(of pair: Pair) -> [String]? {
        KubernetesObject(Array(pair.value))?.yaml(showsSecrets: false).split(separator: "\n").map(String.init)
    }

    /// The value that the step removes and the one that it writes, each in one line. Long values are cut
    /// around their first difference. Objects of Kubernetes are only named.
    var previews: (old: String?, new: String?) {
        let (removes, puts) = (action == .change || action == .delete, action == .change || action == .create)
        let equalCount = zip(present.value, pair.value).prefix { $0 == $1 }.count
        let isShort = max(present.value.count, pair.value.count) <= Self.previewSize
        let start = isShort || present.value == pair.value ? 0 : max(0, equalCount - Self.leadSize)
        return (
            removes ? Self.preview(of: present, from: start) : nil,
            puts ? Self.preview(of: pair, from: start) : nil
        )
    }

    private static func preview(of pair: Pair, from start: Int) -> String {
        let (value, lease) = (pair.value, pair.lease == 0 ? "" : " (lease \(hexText(pair.lease)))")
        if KubernetesObject.isSecret(Array(value.prefix(previewSize))) {
            return "(a Secret of \(sizeText(UInt64(value.count))))" + lease
        }
        if let object = KubernetesObject(Array(value)) {
            let title = object.name.isEmpty ? object.kind : "\(object.kind) \(object.name)"
            return "(\(title), \(sizeText(UInt64(value.count))))" + lease
        }
        let part = value.dropFirst(start).prefix(previewSize)
        if part.count == value.count { return goQuoted(part) + lease }
        let (before, after) = (start > 0 ? "..." : "", start + part.count < value.count ? "..." : "")
        return "\(before)\(goQuoted(part))\(after) (\(sizeText(UInt64(value.count))))" + lease
    }
}
