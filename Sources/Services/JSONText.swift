import Wire

/// Strings of JSON, with their quotes, for pages that are put together as text.
enum JSONText {
    static func quoted(_ text: String) -> String {
        var json = JSONWriter()
        json.text(nil, text)
        return json.string
    }
}
