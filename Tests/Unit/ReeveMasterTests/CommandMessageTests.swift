import ReeveAPI
import ReeveMaster
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Messages that commands read and send") struct CommandMessageTests {
  @Test func `a pool keeps all settings in its message`() throws {
    let plain = MachinePool(
      name: "a",
      provider: "aws",
      resources: Resources(cpuMillis: 1_500, memory: 2, disk: 3)
    )
    var pool = plain
    pool.attributes = ["x", "y"].map { TaskTemplate.Variable(name: "zone", value: $0) }
    pool.units = [CustomResourceAmount("gpu", 2)]
    pool.machinesMax = 0
    pool.hourlyPrice = 0.25
    pool.idle = .zero
    pool.finishWithin = .seconds(2)
    pool.joinWithin = .seconds(3)
    pool.lifetime = .seconds(40)
    pool.keepOutputs = .zero
    pool.agentArguments = ["--run-as", "nobody"]
    pool.options = "{}"
    pool.packageURL = "https://a/b"
    pool.packageSHA256 = "00"
    for pool in [plain, pool] { #expect(try MachinePool(Reeve_Api_V1_PoolSpec(pool), field: "") == pool) }
  }

  @Test func `a listed task has details only if it has settings and they are requested`() {
    var view = TaskView(number: TaskNumber(1), name: "t", job: JobID("j"), state: .queued)
    #expect(!Reeve_Api_V1_Task(view, withSettings: true).hasDetails)
    view.outputs = ["out"]
    #expect(!Reeve_Api_V1_Task(view).hasDetails)
    let details = Reeve_Api_V1_Task(view, withSettings: true).details
    #expect(details.settingsOnly && details.outputs == ["out"])
  }
}
