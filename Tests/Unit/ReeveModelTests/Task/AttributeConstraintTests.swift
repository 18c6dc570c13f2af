import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Attribute constraints") struct AttributeConstraintTests {
  private let node = NodeAttributes(
    node: "n7",
    rack: "r1",
    reported: .named(["gpu": "a100", "image": "a=b", "zone": "east"])
  )

  @Test(
    arguments: [
      ("zone=east", true), ("zone=west", false), ("zone=west,east", true), ("zone!=east", false),
      ("zone!=west,north", true), ("rank=1", false), ("rank!=1", true), ("node=n7", true),
      ("rack!=r1", false),
      ("image=a=b", true), ("gpu==a100", false),
    ] as [(AttributeConstraint, Bool)]
  )
  func `constraints test the attributes of a node`(constraint: AttributeConstraint, isMet: Bool) {
    #expect(constraint.isMet(by: node) == isMet)
  }

  @Test(
    arguments: [
      ("driver=docker", true), ("driver=podman", true), ("driver=apptainer,podman", true),
      ("driver=apptainer", false), ("driver!=podman", false), ("driver!=apptainer", true),
    ] as [(AttributeConstraint, Bool)]
  )
  func `one of several values meets a constraint, and one violates its negation`(
    constraint: AttributeConstraint,
    isMet: Bool
  ) throws {
    let own = ["podman", "docker"].map { TaskTemplate.Variable(name: "driver", value: $0) }
      .normalisedAttributes
    try own.validateAttributes(field: "f")
    #expect(own.joinedByName == .named(["driver": "docker,podman"]))
    #expect(constraint.isMet(by: NodeAttributes(node: "n", rack: "r", reported: own)) == isMet)
  }

  @Test func `constraints are equal regardless of order and repetition`() {
    let written: [AttributeConstraint] = ["zone!=c", "gpu=b,a,b", "zone=a", "gpu=a,b"]
    #expect(written.normalised.map(\.text) == ["gpu=a,b", "zone=a", "zone!=c"])
    #expect(TaskTemplate(constraints: written) == TaskTemplate(constraints: written.reversed()))
  }

  @Test(
    arguments: [
      ("gpu", #"invalid constraint "gpu""#), ("=a", "invalid attribute name \"\""),
      ("a!b=c", "invalid attribute name \"a!b\""),
      ("gpu=", #"invalid value """#), ("gpu=a,,b", #"invalid value "" for the attribute "gpu""#),
      ("!=a", "invalid attribute name \"\""), ("gpu=a\u{7}", "unprintable characters"),
    ]
  )
  func `an invalid constraint is refused with the reason`(text: String, words: String) {
    let refusal = #expect(throws: Refusal.self) { try AttributeConstraint(parsing: text, field: "f") }
    #expect(refusal?.field == "f" && refusal?.text.contains(words) == true, "\(refusal?.text ?? "")")
  }

  @Test func `too many constraints or values are refused`() {
    let many = (0...Limits.constraints).map { AttributeConstraint("a\($0)", in: ["x"]) }
    #expect(throws: Refusal.self) { try many.validate(field: "f") }
    let values = AttributeConstraint("a", in: (0...Limits.constraintValues).map { "\($0)" })
    #expect(throws: Refusal.self) { try [values].validate(field: "f") }
    #expect(throws: Never.self) { try many.dropLast().map { $0 }.validate(field: "f") }
  }

  @Test(
    arguments: [
      (["node": "n"], #"the attribute "node" is reserved"#), (["rack": "r"], "name of the rack"),
      (["": "x"], "invalid attribute name"), (["a": ""], "invalid value"), (["a": "x,y"], "invalid value"),
      (["a=b": "x"], "invalid attribute name"),
      ([String(repeating: "a", count: 300): "x"], "300 bytes"),
    ]
  )
  func `invalid and reserved attributes of a node are refused`(attributes: [String: String], words: String) {
    let refusal = #expect(throws: Refusal.self) {
      try [TaskTemplate.Variable].named(attributes).validateAttributes(field: "f")
    }
    #expect(refusal?.text.contains(words) == true, "\(refusal?.text ?? "")")
  }
}
