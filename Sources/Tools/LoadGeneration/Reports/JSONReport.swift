import HTTP
import Telemetry
import Wire

/// A result as JSON: everything the text says, and every second. Latencies are in milliseconds.
package enum JSONReport {
    package static let percents = [10.0, 25, 50, 75, 90, 95, 99, 99.9, 99.99]

    package static func text(_ result: LoadResult, command: String) -> String {
        JSONWriter.object { json in
            json.text("command", command)
            if let origin = result.origin {
                json.text("serverVersion", origin.versions)
                json.text("date", origin.date)
            }
            json.decimal("seconds", result.elapsed)
            json.number("succeeded", result.succeeded)
            json.number("failed", result.failed)
            json.number("unsent", result.unsent)
            json.decimal("requestsPerSecond", result.rate)
            json.decimal("clientCPUSeconds", result.ownCPU)
            json.flag("interrupted", result.isInterrupted)
            json.array("operations", result.kinds) { json, kind in json.object { $0.operation(kind, result) }
            }
            json.errors("errors", result.errors)
            json.timeline(result.timeline)
            if !result.sizes.isEmpty { json.sizes(result.sizes) }
            if let pace = result.pace {
                json.object("rate") { json in
                    json.decimal("asked", pace.asked)
                    json.decimal("reached", pace.reached)
                    json.flag("missed", pace.isMissed)
                }
            }
            if let server = result.server {
                let each = result.succeeded > 0 ? server.cpu * 1e6 / Double(result.succeeded) : 0
                json.object("server") { json in
                    json.decimal("cpuSeconds", server.cpu)
                    json.decimal("cpuMicrosecondsPerRequest", each)
                    json.number("residentBytes", server.residentBytes)
                    json.number("anonymousBytes", server.anonymousBytes)
                }
            }
        }.string + "\n"
    }
}

extension JSONWriter {
    fileprivate mutating func operation(_ kind: LoadResult.Kind, _ result: LoadResult) {
        let latencies = kind.latencies
        let elapsed = kind.elapsed ?? result.elapsed
        text("name", kind.name)
        number("count", latencies.count)
        decimal("requestsPerSecond", elapsed > 0 ? Double(latencies.count) / elapsed : 0)
        milliseconds("fastest", Double(latencies.fastest) / 1e9)
        milliseconds("average", latencies.average)
        milliseconds("slowest", Double(latencies.slowest) / 1e9)
        milliseconds("deviation", latencies.deviation)
        object("percentiles") { json in
            for percent in JSONReport.percents {
                json.milliseconds(NumberText.shortest(percent), latencies.percentile(percent))
            }
        }
        array("histogram", latencies.buckets) { json, bucket in
            json.beginArray()
            json.milliseconds(nil, bucket.bound)
            json.number(nil, bucket.count)
            json.endArray()
        }
        // An operation that did not run as long as the result has a time of its own.
        guard let elapsed = kind.elapsed, let own = kind.timeline else { return }
        decimal("seconds", elapsed)
        timeline(own)
    }

    mutating func errors(_ name: String, _ errors: [GRPCStatus: Int]) {
        array(name, errors.byCount) { json, error in
            json.object { json in
                json.text("code", error.status.code.goName)
                json.text("text", error.status.message)
                json.number("count", error.count)
            }
        }
    }

    fileprivate mutating func timeline(_ timeline: Timeline) {
        array("timeline", timeline.seconds) { json, second in
            json.object { json in
                json.number("unix", second.unix)
                json.number("count", second.count)
                json.milliseconds("fastest", second.fastest)
                json.milliseconds("average", second.average)
                json.milliseconds("median", second.median)
                json.milliseconds("p99", second.p99)
                json.milliseconds("slowest", second.slowest)
            }
        }
    }

    fileprivate mutating func sizes(_ samples: [SizeSample]) {
        array("sizes", samples) { json, sample in
            json.object { json in
                json.decimal("seconds", sample.seconds)
                for kind in SizeSample.Kind.allCases {
                    if let bytes = sample.bytes[kind] { json.number(kind.rawValue + "Bytes", bytes) }
                }
            }
        }
    }

    private mutating func milliseconds(_ name: String?, _ seconds: Double) { decimal(name, seconds * 1e3) }

    mutating func decimal(_ name: String?, _ value: Double) { raw(name, NumberText.fixed(value, 6)) }
}
