import KubernetesObjects
import Testing

/// A field of protobuf with fewer than 128 bytes.
private func field(_ number: UInt8, _ bytes: some Collection<UInt8>) -> [UInt8] {
    [number << 3 | 2, UInt8(bytes.count)] + bytes
}

private func stored(_ kind: String) -> [UInt8] {
    let metadata = field(1, field(1, "db".utf8) + field(3, "shop".utf8))
    let data = field(2, field(1, "password".utf8) + field(2, "hunter2".utf8))
    let type = field(1, field(1, "v1".utf8) + field(2, kind.utf8))
    return Array("k8s\0".utf8) + type + field(2, metadata + data)
}

@Suite struct KubernetesObjectTests {
    @Test func `fields have the names that kubectl shows`() throws {
        let object = try #require(KubernetesObject(stored("ConfigMap")))
        #expect(object.name == "shop/db")
        #expect(
            object.yaml(showsSecrets: false).split(separator: "\n") == [
                "apiVersion: v1", "kind: ConfigMap", "metadata:", "  name: db", "  namespace: shop", "data:",
                "  password: hunter2",
            ])
    }

    @Test func `the data of a Secret is shown only on request`() throws {
        let object = try #require(KubernetesObject(stored("Secret")))
        #expect(object.yaml(showsSecrets: false).hasSuffix("password: (hidden, 7 B)"))
        #expect(object.yaml(showsSecrets: true).contains("aHVudGVyMg=="))
    }

    @Test func `a Secret that is cut is no object, and is still known as a Secret`() {
        let whole = stored("Secret")
        for count in 0..<whole.count {
            #expect(KubernetesObject(Array(whole.prefix(count))) == nil)
            #expect(KubernetesObject.isSecret(Array(whole.prefix(count))) == (count >= 18))
        }
    }
}
