import ReeveModel
import Testing

@Suite("Pools: validation and redaction") struct PoolValidationTests {
  private let valid = MachinePool(
    name: "spot-2",
    provider: "/m.sh",
    resources: Resources(cpuMillis: 1_000, memory: 1 << 30)
  )

  private func field(of command: PoolCommand) -> String? {
    do throws(Refusal) { try OperatorCommand.pools(command).validate(of: []) } catch { return error.field }
    return nil
  }

  @Test func `each invalid setting is rejected with its field`() {
    let changes: [(String, (inout MachinePool) -> Void)] = [
      ("name", { $0.name = "Spot" }), ("time", { $0.lifetime = .seconds(9) }),
      ("provider", { $0.provider = "m.sh" }),
      ("cpus", { $0.resources.cpuMillis = 0 }), ("memory", { $0.resources.memory = 16 }),
      ("attributes", { $0.attributes = [.init(name: "pool", value: "x")] }),
      ("max", { $0.machinesMax = 10_001 }),
      ("finishWithin", { $0.finishWithin = .zero }), ("price", { $0.hourlyPrice = .nan }),
      ("agentArguments", { $0.agentArguments = ["a\nb"] }),
      ("packageSHA256", { $0.packageURL = "https://a/b" }),
    ]
    #expect(field(of: .set([valid])) == nil)
    for (name, change) in changes {
      var pool = valid
      change(&pool)
      #expect(field(of: .set([pool])) == "pools[0].\(name)")
    }
    #expect(field(of: .set([valid, valid])) == "pools[1].name")
    #expect(field(of: .limit(machines: nil, machineTime: nil)) == "machines")
    #expect(field(of: .limit(machines: 0, machineTime: .seconds(-1))) == "hours")
  }

  @Test func `time-left is met by nodes with at least that time, and by those that never end`() throws {
    let constraint = try AttributeConstraint(parsing: "time-left=2h", field: "")
    let nodes = [[], [NodeLifetime.attribute(.seconds(7_200))], [NodeLifetime.attribute(.seconds(7_199))]]
    #expect(
      nodes.map { constraint.isMet(by: NodeAttributes(node: "", rack: "", reported: $0)) } == [
        true, true, false,
      ]
    )
    for text in ["time-left=soon", "time-left=1h,2h", "time-left!=1h"] {
      #expect(throws: Refusal.self) { try AttributeConstraint(parsing: text, field: "") }
    }
  }

  @Test func `only operators see the settings that may contain secrets`() {
    var pool = valid
    var view = PoolsView()
    pool.options = "secret"
    pool.agentArguments = ["secret"]
    pool.packageURL = "secret"
    view.pools = [PoolView(pool)]
    let answer = Answer.pools(view)
    #expect(!"\(answer.redacted(for: Caller(user: "ann", access: .user)))".contains("secret"))
    #expect(answer.redacted(for: Caller(user: "root", access: .operator)) == answer)
  }
}
