import ReeveModel
import Testing

@Suite("The attribute enforces") struct EnforcementTests {
  private func attributes(_ given: [String: String], _ enforced: [Enforcement]) throws -> [String] {
    try given.map { TaskTemplate.Variable(name: $0.key, value: $0.value) }.adding(enforced: enforced)
      .joinedByName
      .map { "\($0.name)=\($0.value)" }
  }

  @Test func `a node names its protections, or says that it has none`() throws {
    #expect(try attributes(["zone": "a"], [.memory, .cpus]) == ["enforces=cpus,memory", "zone=a"])
    #expect(try attributes([:], []) == ["enforces=nothing"])
    #expect(Enforcement.missing(in: "nothing") == Enforcement.allCases)
  }

  @Test func `an operator can repeat a protection, but not invent one`() throws {
    #expect(try attributes(["enforces": "cpus"], [.cpus]) == ["enforces=cpus"])
    #expect(throws: Refusal.self) { try attributes(["enforces": "gpus"], [.cpus]) }
  }
}
