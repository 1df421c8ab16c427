import Testing

@testable import Services

@Suite struct RevisionAgesTests {
    /// The revision is the second at which it was written.
    @Test(arguments: [1, 7, 3600]) func anAgeIsNeverTooLongAndAtMostATenthTooShort(step: Int) {
        let (ages, end) = (RevisionAges(), 50_000 * step)
        for second in stride(from: step, through: end, by: step) {
            ages.note(Int64(second), at: .seconds(second))
        }
        for second in stride(from: step, through: end, by: 37 * step) {
            let (told, real) = (
                ages.age(of: Int64(second), at: .seconds(end)), Duration.seconds(end - second)
            )
            #expect(told <= real && told >= real * 0.9, "of the revision \(second)")
        }
        #expect(ages.age(of: Int64(end + 1), at: .seconds(end + 1)) == .zero)
    }
}
