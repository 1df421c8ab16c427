import EtcdAPI
import FoundationEssentials
import SwiftProtobuf
import Testing
import Wire

@testable import Gateway

/// swift-protobuf has the same mapping, by way of objects: the judge of both directions.
@Suite struct `Messages as JSON` {
    private static let samples: [any Message] = [
        PutRequest.with {
            $0.key = Data([0, 255, 7, 62, 63]); $0.value = Data([1]); $0.lease = .min; $0.prevKv = true
        },
        RangeRequest.with {
            $0.key = Data([1]); $0.sortOrder = .descend; $0.sortTarget = .mod; $0.limit = .max;
            $0.countOnly = true
        },
        TxnRequest.with {
            $0.compare = [
                .with {
                    $0.target = .create; $0.key = Data([2]); $0.createRevision = 0
                },
                .with {
                    $0.target = .value; $0.result = .notEqual; $0.value = Data([])
                },
            ]
            $0.success = [
                .with { $0.requestPut.key = Data([3]) },
                .with { $0.requestTxn.success = [.with { $0.requestDeleteRange.rangeEnd = Data([0]) }] },
            ]
            $0.failure = [.with { $0.requestRange = .init() }]
        },
        WatchRequest.with {
            $0.createRequest = .with {
                $0.filters = [.noput, .nodelete]; $0.startRevision = 7
            }
        },
        MemberListResponse.with {
            $0.members = [
                .with {
                    $0.id = .max; $0.name = "é\"\\\n\u{1}/"; $0.peerUrls = ["http://a:1", ""];
                    $0.isLearner = true
                },
                .with { $0.clientUrls = ["x"] },
            ]
        },
        HashKVResponse.with {
            $0.header = .with { $0.revision = -5 }; $0.hash = .max
        },
    ]

    private func schema(_ message: any Message) throws -> Schema.Message {
        let name = type(of: message).protoMessageName
        return try #require(Schema.messages.first { $0.name == name }, "\(name) is in no rpc")
    }

    @Test(arguments: [true, false])
    func `are read under either name of their fields`(keepsNames: Bool) throws {
        var options = JSONEncodingOptions()
        options.preserveProtoFieldNames = keepsNames
        for sample in Self.samples {
            let json: [UInt8] = try sample.jsonUTF8Bytes(options: options)
            let bytes = try RequestReader.read(json, at: 0, as: schema(sample))
            let message = try type(of: sample).init(serializedBytes: bytes)
            #expect(message.isEqualTo(message: sample), "\(String(decoding: json, as: UTF8.self))")
        }
    }

    @Test func `are written as everybody reads them`() throws {
        // Only requests have lists of numbers.
        for sample in Self.samples where !(sample is WatchRequest) {
            let json = try ResponseWriter.json(sample.serializedBytes(), as: schema(sample))
            let message = try type(of: sample).init(jsonUTF8Bytes: json)
            #expect(message.isEqualTo(message: sample), "\(String(decoding: json, as: UTF8.self))")
        }
    }

    @Test(arguments: [
        (#"{"key":"_-8","limit":"12","revision":3e1}"#, #"{"key":"/+8=","limit":12,"revision":"30"}"#),
        (#"{"key":null,"sortOrder":"NEVER","nonsense":{"a":[1,{}]},"limit":1.0}"#, #"{"limit":1}"#),
        (#"{"\u006bey":"\u0041A==","sort_target":4}"#, #"{"key":"AA==","sort_target":"VALUE"}"#),
    ])
    func `are read as leniently as Go reads them`(given: String, plain: String) throws {
        let type = try schema(RangeRequest())
        let bytes = try RequestReader.read(Array(given.utf8), at: 0, as: type)
        #expect(try RangeRequest(serializedBytes: bytes) == RangeRequest(jsonString: plain))
    }

    @Test(arguments: [
        (#"{"key":5}"#, "proto: (line 1:8): invalid value for bytes field key: 5"),
        (#"{"key":"a"}"#, #"proto: (line 1:8): invalid value for bytes field key: "a""#),
        (#"{"limit":1.5}"#, "proto: (line 1:10): invalid value for int64 field limit: 1.5"),
        (
            #"{"limit":"9223372036854775808"}"#,
            #"proto: (line 1:10): invalid value for int64 field limit: "9223372036854775808""#
        ),
        ("{\"key\":\"\",\n \"key\":\"\"}", #"proto: (line 2:2): duplicate field "key""#),
        ("[]", "proto: syntax error (line 1:1): unexpected token ["),
    ])
    func `are refused in Go's words`(given: String, complaint: String) throws {
        let type = try schema(RangeRequest())
        #expect(throws: MalformedJSON(text: complaint)) {
            try RequestReader.read(Array(given.utf8), at: 0, as: type)
        }
    }

    @Test func `inside of each other have a bound`() throws {
        let json =
            String(repeating: #"{"success":[{"requestTxn":"#, count: 200)
            + "{}" + String(repeating: "}]}", count: 200)
        let type = try schema(TxnRequest())
        #expect(throws: MalformedJSON(text: "proto: exceeded max recursion depth")) {
            try RequestReader.read(Array(json.utf8), at: 0, as: type)
        }
    }
}
