import Wire

/// The Prometheus text format, version 0.0.4. Families are sorted by name and children by label values.
/// Numbers are written as in Go, so that the output can be compared with that of etcd.
extension MetricsRegistry {
    package static let contentType = "text/plain; version=0.0.4; charset=utf-8; escaping=underscores"

    /// The whole answer of `/metrics`. Families that have labels, but no children yet, are left out.
    package func text() -> String {
        bringUpToDate()
        var out: [UInt8] = []
        out.reserveCapacity(1 << 18)
        for family in all { MetricsText.append(family, to: &out) }
        return String(decoding: out, as: UTF8.self)
    }

    /// The answer of `/metrics?describe`: every family, also those without a value yet. A line has the name,
    /// the kind, the labels and the help text, separated by tabs.
    package func descriptions() -> String {
        all.map { "\($0.name)\t\($0.source.kind)\t\($0.source.labels.joined(separator: ","))\t\($0.help)\n" }
            .joined()
    }
}

enum MetricsText {
    static func append(_ family: MetricsRegistry.Family, to out: inout [UInt8]) {
        let name = family.name
        switch family.source {
        case .counter(let counter): single(family, goNumber(Double(counter.value)), &out)
        case .gauge(let gauge): single(family, goNumber(gauge.value), &out)
        case .computed(let gauge): single(family, goNumber(gauge.value), &out)
        case .histogram(let histogram):
            out += family.header
            lines(name, "", histogram, &out)
        case .counters(let labelled):
            let children = labelled.all
            if !children.isEmpty { out += family.header }
            for child in children {
                line(name, child.labels, goNumber(Double(child.metric.value)), &out)
            }
        case .gauges(let labelled):
            let children = labelled.all
            if !children.isEmpty { out += family.header }
            for child in children { line(name, child.labels, goNumber(child.metric.value), &out) }
        case .histograms(let labelled):
            let children = labelled.all
            if !children.isEmpty { out += family.header }
            for child in children { lines(name, child.labels, child.metric, &out) }
        case .sampled(_, let read):
            if let value = read() { single(family, goNumber(value), &out) }
        }
    }

    private static func single(_ family: MetricsRegistry.Family, _ value: String, _ out: inout [UInt8]) {
        out += family.header
        line(family.name, "", value, &out)
    }

    private static func line(_ name: String, _ labels: String, _ value: String, _ out: inout [UInt8]) {
        out += name.utf8
        if !labels.isEmpty {
            out.append(UInt8(ascii: "{"))
            out += labels.utf8
            out.append(UInt8(ascii: "}"))
        }
        out.append(UInt8(ascii: " "))
        out += value.utf8
        out.append(UInt8(ascii: "\n"))
    }

    private static func lines(
        _ name: String, _ labels: String, _ histogram: Histogram, _ out: inout [UInt8]
    ) {
        let (cumulative, count, sum) = histogram.snapshot
        let prefix = name + "_bucket{" + (labels.isEmpty ? "" : labels + ",") + "le=\""
        for (bound, below) in zip(histogram.boundTexts, cumulative) {
            out += prefix.utf8
            out += bound.utf8
            out += "\"} ".utf8
            out += String(below).utf8
            out.append(UInt8(ascii: "\n"))
        }
        out += prefix.utf8
        out += "+Inf\"} ".utf8
        out += String(count).utf8
        out.append(UInt8(ascii: "\n"))
        line(name + "_sum", labels, goNumber(sum), &out)
        line(name + "_count", labels, String(count), &out)
    }

    /// The lines HELP and TYPE.
    static func header(name: String, help: String, kind: String) -> [UInt8] {
        Array("# HELP \(name) \(escaped(help, escapesQuotes: false))\n# TYPE \(name) \(kind)\n".utf8)
    }

    /// Escapes the value of a label, or a help text.
    static func escaped(_ value: String, escapesQuotes: Bool = true) -> String {
        var out = ""
        for character in value.unicodeScalars {
            switch character {
            case "\\": out += "\\\\"
            case "\"" where escapesQuotes: out += "\\\""
            case "\n": out += "\\n"
            default: out.unicodeScalars.append(character)
            }
        }
        return out
    }
}
