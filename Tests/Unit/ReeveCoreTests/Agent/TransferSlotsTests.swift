import ReeveCore
import Testing

@Suite struct TransferSlotsTests {
  private var slots = TransferSlots()

  private mutating func fill(for user: String) -> Int { (0..<100).count { _ in slots.admit(user) } }

  @Test mutating func `a user gets half of the slots although another one has all`() {
    #expect(fill(for: "eve") == 16)
    #expect(fill(for: "ada") == 8)
    for _ in 0..<8 { slots.release("eve") }
    #expect(fill(for: "eve") == 0)
    for _ in 0..<8 { slots.release("ada") }
    #expect(fill(for: "eve") == 8)
  }

  @Test mutating func `each of many users gets a slot`() {
    #expect((0..<40).map { fill(for: "user-\($0)") }.min() == 1)
  }
}
