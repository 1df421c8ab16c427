import EtcdAPI
import FoundationEssentials
import KubernetesObjects
import Wire

extension Step {
    /// A longer value is shown in part.
    static let previewSize = 72
    /// So many equal bytes are shown before the first difference.
    private static let leadSize = 24
    /// The difference of two objects is cut after so many lines, and each line after so many characters.
    private static let linesMax = 40
    private static let columnsMax = 160

    /// The lines of YAML in which a change of a Kubernetes object shows, as `differences` marks them. It is
    /// nil for other steps, and if only hidden fields or the lease change.
    package var objectDifference: [String]? {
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

    private static func yaml(of pair: Pair) -> [String]? {
        KubernetesObject(Array(pair.value))?.yaml(showsSecrets: false).split(separator: "\n").map(String.init)
    }

    /// The value that the step removes and the one that it writes, each in one line. Long values are cut
    /// around their first difference. Objects of Kubernetes are only named.
    package var previews: (old: String?, new: String?) {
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
