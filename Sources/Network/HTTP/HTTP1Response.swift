import CPlatform

/// What a request says of the form of its answer.
struct HTTP1AnswerForm {
    /// To a HEAD request, whose answer has no body.
    let isHead: Bool
    let isVersion11: Bool
    /// The client wants to use the connection again.
    let keepsAlive: Bool

    init(_ head: HTTP1Head) {
        isHead = head.method == "HEAD"
        isVersion11 = head.isVersion11
        keepsAlive = head.keepsAlive
    }
}

/// Encodes responses of HTTP/1.1, and of HTTP/1.0 for clients that support only that.
enum HTTP1Response {
    /// `keepsAlive`: the connection stays open, as the client wishes.
    static func encode(_ response: WebResponse, _ form: HTTP1AnswerForm, keepsAlive: Bool) -> [UInt8] {
        var bytes = head(response, isVersion11: form.isVersion11, room: response.body.count)
        bytes.append("Date", date())
        let isChunked = response.isOneChunk && form.isVersion11 && !response.body.isEmpty
        if isChunked {
            bytes.append("Transfer-Encoding", "chunked")
        } else if response.status >= 200, response.status != 204, response.status != 304 {
            bytes.append("Content-Length", String(response.body.count))
        }
        if !keepsAlive {
            bytes.append("Connection", "close")
        } else if !form.isVersion11 {
            // Without it such a client waits for the end of the connection.
            bytes.append("Connection", "keep-alive")
        }
        bytes += "\r\n".utf8
        if form.isHead { return bytes }
        if isChunked { bytes += "\(String(response.body.count, radix: 16))\r\n".utf8 }
        bytes += response.body
        if isChunked { bytes += "\r\n0\r\n\r\n".utf8 }
        return bytes
    }

    /// The head of an answer whose body comes in chunks; for HTTP/1.0, which has none, up to the end of the
    /// connection.
    static func encodeHead(ofStream response: WebResponse, _ form: HTTP1AnswerForm) -> [UInt8] {
        var bytes = head(response, isVersion11: form.isVersion11)
        bytes.append("Date", date())
        if form.isVersion11 {
            bytes.append("Transfer-Encoding", "chunked")
        } else {
            bytes.append("Connection", "close")
        }
        return bytes + "\r\n".utf8
    }

    /// Encodes the head after which the connection uses another protocol (RFC 9110 section 15.2.2).
    static func encodeHead(ofUpgrade response: WebResponse) -> [UInt8] {
        head(response, isVersion11: true) + "\r\n".utf8
    }

    /// The status line and the headers of the response itself.
    private static func head(_ response: WebResponse, isVersion11: Bool, room: Int = 0) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(512 + room)
        bytes += (isVersion11 ? "HTTP/1.1 " : "HTTP/1.0 ").utf8
        bytes += String(response.status).utf8
        bytes.append(0x20)
        bytes += reason(response.status).utf8
        bytes += "\r\n".utf8
        for header in response.headers { bytes.append(header.name, header.value) }
        return bytes
    }

    /// What Go's server writes for a request it cannot hand on.
    static func encode(_ refusal: HTTP1Refusal) -> [UInt8] {
        let (status, detail): (Int, String) =
            switch refusal {
            case .malformed(let text): (400, ": \(text)")
            case .timeout: (408, "")
            case .bodyTooLarge: (413, "")
            case .headersTooLarge: (431, "")
            case .unknownTransferEncoding: (501, ": unsupported transfer encoding")
            case .unknownVersion: (505, ": unsupported protocol version")
            }
        let text = "\(status) \(reason(status))"
        let head = "HTTP/1.1 \(text)\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n"
        return Array((head + text + detail).utf8)
    }

    static func date() -> String {
        let text = unsafe [UInt8](unsafeUninitializedCapacity: 29) { buffer, count in
            unsafe platform_http_date(buffer.baseAddress)
            count = 29
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// Source: RFC 9110 section 15 and the IANA registry; the names Go prints.
    static func reason(_ status: Int) -> String {
        switch status {
        case 101: "Switching Protocols"
        case 200: "OK"
        case 201: "Created"
        case 202: "Accepted"
        case 204: "No Content"
        case 301: "Moved Permanently"
        case 302: "Found"
        case 304: "Not Modified"
        case 307: "Temporary Redirect"
        case 308: "Permanent Redirect"
        case 400: "Bad Request"
        case 401: "Unauthorized"
        case 403: "Forbidden"
        case 404: "Not Found"
        case 405: "Method Not Allowed"
        case 408: "Request Timeout"
        case 409: "Conflict"
        case 410: "Gone"
        case 412: "Precondition Failed"
        case 413: "Request Entity Too Large"
        case 415: "Unsupported Media Type"
        case 421: "Misdirected Request"
        case 429: "Too Many Requests"
        case 431: "Request Header Fields Too Large"
        case 500: "Internal Server Error"
        case 501: "Not Implemented"
        case 503: "Service Unavailable"
        case 502: "Bad Gateway"
        case 504: "Gateway Timeout"
        case 505: "HTTP Version Not Supported"
        default: "status code \(status)"
        }
    }
}

extension [UInt8] {
    /// One header's line.
    fileprivate mutating func append(_ name: String, _ value: String) {
        self += name.utf8
        self += ": ".utf8
        self += value.utf8
        self += "\r\n".utf8
    }
}
