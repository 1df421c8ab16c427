import YAML

/// Builds the one document of a text from libyaml's events.
///
/// Depth and size are limited, and an alias counts as all that it stands for. So a short file cannot use up
/// the memory or the stack.
struct YAMLComposer: ~Copyable {
    static let depthMax = 100
    static let nodesMax = 100_000
    /// Of all scalars with their tags. No file may be larger, so only aliases and `%TAG` lead beyond it.
    static let bytesMax = 16 << 20

    private let events: YAMLEvents
    /// The nodes of the anchors so far, with their sizes.
    private var anchors: [String: (node: YAMLNode, count: Int, bytes: Int)] = [:]
    private var count = 0
    private var bytes = 0

    /// The document, or nil if the text contains none.
    static func compose(_ text: String) throws(YAMLFailure) -> YAMLNode? {
        var composer = YAMLComposer(events: YAMLEvents(text.utf8))
        return try composer.document()
    }

    private init(events: YAMLEvents) { self.events = events }

    private mutating func document() throws(YAMLFailure) -> YAMLNode? {
        _ = try events.next()  // The start of the stream.
        guard case .documentStart = try events.next().kind else { return nil }
        // As in etcd, only the first of several documents counts.
        return try node(events.next(), depth: 0)
    }

    /// The node that begins with `event`.
    private mutating func node(_ event: YAMLEvent, depth: Int) throws(YAMLFailure) -> YAMLNode {
        guard depth <= Self.depthMax else {
            throw event.failure("nested deeper than \(Self.depthMax)")
        }
        let before = (count: count, bytes: bytes)
        count += 1
        let node: YAMLNode
        let name: String?
        switch event.kind {
        case .alias(let alias):
            guard let target = anchors[alias] else {
                throw event.failure("unknown anchor '\(alias)' referenced")
            }
            count += target.count
            bytes += target.bytes
            node = target.node
            name = nil
        case .scalar(var scalar, let anchor):
            scalar.text = String(decoding: try scalar.bytes(), as: UTF8.self)
            bytes += scalar.text.utf8.count + (scalar.tag?.utf8.count ?? 0)
            node = .scalar(scalar)
            name = anchor
        case .sequenceStart(let anchor):
            node = .sequence(try elements(depth: depth), line: event.line)
            name = anchor
        case .mappingStart(let anchor):
            node = .mapping(try entries(depth: depth), line: event.line)
            name = anchor
        case .streamStart, .streamEnd, .documentStart, .documentEnd, .sequenceEnd, .mappingEnd:
            fatalError("libyaml reported the end of a list or a map that it had not begun.")
        }
        guard count <= Self.nodesMax else { throw event.failure("more than \(Self.nodesMax) values") }
        guard bytes <= Self.bytesMax else {
            throw event.failure("more than \(Self.bytesMax >> 20) MiB of text")
        }
        if let name { anchors[name] = (node, count - before.count, bytes - before.bytes) }
        return node
    }

    private mutating func elements(depth: Int) throws(YAMLFailure) -> [YAMLNode] {
        var nodes: [YAMLNode] = []
        while true {
            let event = try events.next()
            if case .sequenceEnd = event.kind { return nodes }
            nodes.append(try node(event, depth: depth + 1))
        }
    }

    private mutating func entries(depth: Int) throws(YAMLFailure) -> [YAMLNode.Entry] {
        var entries: [YAMLNode.Entry] = []
        while true {
            let event = try events.next()
            if case .mappingEnd = event.kind { return entries }
            guard case .scalar(let key) = try node(event, depth: depth + 1) else {
                throw event.failure("a key of a map is no scalar")
            }
            let value = try node(events.next(), depth: depth + 1)
            if key.isPlain, key.text == "<<" {
                entries += try Self.entries(merging: value, event)
            } else {
                entries.append(.init(key: key.text, value: value))
            }
        }
    }

    /// The entries that `<<: *anchor` or `<<: [*one, *two]` adds to a map. Of the same key the last counts,
    /// so the first map comes last. Source: yaml.org/type/merge.html.
    private static func entries(
        merging value: YAMLNode, _ event: YAMLEvent
    ) throws(YAMLFailure) -> [YAMLNode.Entry] {
        var maps = [value]
        if case .sequence(let elements, _) = value { maps = elements.reversed() }
        var all: [YAMLNode.Entry] = []
        for map in maps {
            guard case .mapping(let entries, _) = map else {
                throw event.failure("map merge requires map or sequence of maps as the value")
            }
            all += entries
        }
        return all
    }
}
