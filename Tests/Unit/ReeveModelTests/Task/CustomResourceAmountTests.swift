import ReeveModel
import Testing

@Suite("Custom resources") struct CustomResourceAmountTests {
  private func refusal(_ text: String) -> Refusal? {
    do throws(Refusal) {
      _ = try CustomResourceAmount(parsing: text, field: "resource")
      return nil
    } catch { return error }
  }

  @Test func `numbers and lists of ids are parsed and printed`() throws {
    #expect(try CustomResourceAmount(parsing: "gpu=2", field: "") == CustomResourceAmount("gpu", 2))
    #expect(
      try CustomResourceAmount(parsing: "gpu=[0,3]", field: "")
        == CustomResourceAmount("gpu", ids: ["0", "3"])
    )
    #expect(
      try CustomResourceAmount(parsing: "port=[7,20000-20002]", field: "").ids == [
        "7", "20000", "20001", "20002",
      ]
    )
    for text in ["gpu=2", "gpu=[0,3]"] {
      #expect(try CustomResourceAmount(parsing: text, field: "").text == text)
    }
    #expect(CustomResourceAmount("my-chip", 1).variable == "REEVE_MY_CHIP")
  }

  @Test(
    arguments: [
      ("gpu", "invalid resource"), ("gpu=", "invalid amount"), ("gpu=two", "invalid amount"),
      ("gpu=0", "out of range"),
      ("gpu=-1", "out of range"), ("gpu=1000001", "out of range"), ("=1", "invalid resource name"),
      ("1x=1", "invalid resource name"),
      ("g pu=1", "invalid resource name"), ("gpu=[0,0]", "each once"), ("gpu=[]", "invalid ID"),
      ("gpu=[a b]", "invalid ID"),
      ("port=[1-4294967295]", "use up to 1024"), ("port=[9 -]", "invalid ID"),
      ("cpus=2", "is reserved"), ("node=1", "is reserved"), ("Job-ID=1", "is reserved"),
    ]
  )
  func `an invalid custom resource is refused with the reason`(text: String, why: String) {
    #expect(refusal(text)?.text.contains(why) == true, "\(String(describing: refusal(text)))")
    #expect(refusal(text)?.field == "resource")
  }

  @Test func `two resources with the same environment variable are refused`() {
    #expect(throws: Refusal.self) {
      try [CustomResourceAmount("a-b", 1), CustomResourceAmount("a_b", 1)].validate(field: "")
    }
    #expect(throws: Refusal.self) {
      try [CustomResourceAmount("gpu", 1), CustomResourceAmount("gpu", 1)].validate(field: "")
    }
  }

  @Test func `a request has only numbers, sorted by name`() {
    #expect(throws: Refusal.self) {
      try PlacementRequest(units: [CustomResourceAmount("gpu", ids: ["0"])]).validate(at: "tasks[0]")
    }
    #expect(throws: Refusal.self) {
      try PlacementRequest(units: [CustomResourceAmount("b", 1), CustomResourceAmount("a", 1)]).validate(
        at: "tasks[0]"
      )
    }
    #expect(throws: Never.self) {
      try PlacementRequest(units: [CustomResourceAmount("a", 1), CustomResourceAmount("b", 1)]).validate(
        at: "tasks[0]"
      )
    }
  }

  @Test func `only a task can have a fraction, and only of one GPU`() throws {
    for millis in 1...999 as ClosedRange<Int64> {
      let fraction = CustomResourceAmount(gpuMillis: millis)
      #expect(try CustomResourceAmount(parsing: fraction.text, field: "") == fraction)
    }
    for text in ["gpu=1.5", "gpu=0.0001", "gpu=0.0", "gpu=-0.5", "gpu=nan", "gpu=1e99", "licence=0.5"] {
      #expect(throws: Refusal.self) { try CustomResourceAmount(parsing: text, field: "") }
    }
    let half = [CustomResourceAmount(gpuMillis: 500)]
    #expect(half.words == "gpu=0.5")
    try PlacementRequest(units: half).validate(at: "task")
    #expect(throws: Refusal.self) { try half.validate(field: "node") }
  }
}
