import TestSupport
import Testing

@testable import Backend

@Suite struct ResultCodeTests {
    /// `MDB_KEYEXIST` and `MDB_BAD_TXN`.
    @Test(arguments: [-30799, -30782] as [Int32])
    func `a code that a wrong call gives is not taken for damage`(code: Int32) throws {
        let scratch = Scratch()
        let generation = try Environment(path: scratch.database).generation
        let expected = BackendError.database(call: "mdb_put", code: code)
        #expect(throws: expected) { try generation.check("mdb_put", code) }
        #expect(expected.description.contains("a bug in this server"))
    }
}
