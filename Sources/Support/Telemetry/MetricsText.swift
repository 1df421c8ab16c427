import Wire

/// The Prometheus text format, version 0.0.4. Families are sorted by name and children by label values.
/// Numbers are written as in Go, so that the output can be compared with that of etcd.
extension MetricsRegistry {
    package static let contentType = "text/plain; version=0.0.4; charset=utf-8; escaping=underscores"

    /// The whole answer of `/metrics`. Families that have labels, but no children yet, are left out.
    package func text() -> String {
        bringUpToDate()
        var out = ""
        out.reserveCapacity(1 << 18)
        for family in all { MetricsText.append(family, to: &out) }
        return out
    }

    /// The answer of `/metrics?describe`: every family, also those without a value yet. A line has the name,
    /// the kind, the labels and the help text, separated by tabs.
    package func descriptions() -> String {
        all.map { "\($0.name)\t\($0.source.kind)\t\($0.source.labels.joined(separator: ","))\t\($0.help)\n" }
            .joined()
    }
}

enum MetricsText {
    static func append(_ family: MetricsRegistry.Family, to out: inout String) {
        let name = family.name
        switch family.source {
        case .counter(let counter): single(family, goNumber(Double(counter.value)), &out)
        case .gauge(let gauge): single(family, goNumber(gauge.value), &out)
        case .computed(let gauge): single(family, goNumber(gauge.value), &out)
        case .histogram(let histogram):
            header(family, &out)
            lines(name, "", histogram, &out)
        case .counters(let labelled):
            let children = labelled.all
            if !children.isEmpty { header(family, &out) }
            for child in children {
                line(name, child.labels, goNumber(Double(child.metric.value)), &out)
            }
        case .gauges(let labelled):
            let children = labelled.all
            if !children.isEmpty { header(family, &out) }
            for child in children { line(name, child.labels, goNumber(child.metric.value), &out) }
        case .histograms(let labelled):
            let children = labelled.all
            if !children.isEmpty { header(family, &out) }
            for child in children { lines(name, child.labels, child.metric, &out) }
        case .sampled(_, let read):
            if let value = read() { single(family, goNumber(value), &out) }
        }
    }

    private static func single(_ family: MetricsRegistry.Family, _ value: String, _ out: inout String) {
        header(family, &out)
        line(family.name, "", value, &out)
    }

    private static func header(_ family: MetricsRegistry.Family, _ out: inout String) {
        out += "# HELP "
        out += family.name
        out += " "
        for character in family.help.unicodeScalars {
            switch character {
            case "\\": out += "\\\\"
            case "\n": out += "\\n"
            default: out.unicodeScalars.append(character)
            }
        }
        out += "\n# TYPE "
        out += family.name
        out += " "
        out += family.source.kind
        out += "\n"
    }

    private static func line(_ name: String, _ labels: String, _ value: String, _ out: inout String) {
        out += name
        if !labels.isEmpty {
            out += "{"
            out += labels
            out += "}"
        }
        out += " "
        out += value
        out += "\n"
    }

    private static func lines(
        _ name: String, _ labels: String, _ histogram: Histogram, _ out: inout String
    ) {
        let (cumulative, count, sum) = histogram.snapshot
        let prefix = name + "_bucket{" + (labels.isEmpty ? "" : labels + ",") + "le=\""
        for (bound, below) in zip(histogram.boundTexts, cumulative) {
            out += prefix
            out += bound
            out += "\"} "
            out += String(below)
            out += "\n"
        }
        out += prefix
        out += "+Inf\"} "
        out += String(count)
        out += "\n"
        line(name + "_sum", labels, goNumber(sum), &out)
        line(name + "_count", labels, String(count), &out)
    }

    /// Escapes the value of a label.
    static func escaped(_ value: String) -> String {
        var out = ""
        for character in value.unicodeScalars {
            switch character {
            case "\\": out += "\\\\"
            case "\"": out += "\\\""
            case "\n": out += "\\n"
            default: out.unicodeScalars.append(character)
            }
        }
        return out
    }
}
