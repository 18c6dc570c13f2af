import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Claims: maintenance windows") struct MaintenanceRuleTests {
  private var node = ClaimedNode()

  init() {
    let start = ClaimedNode.now.wall.microseconds + 60_000_000
    let period = WallTime(microseconds: start)..<WallTime(microseconds: start + 1)
    node.apply(MaintenanceRule.self) {
      $0.windows = [1: [MaintenanceWindow(period: period, record: DrainRecord())]]
    }
  }

  @Test mutating func `only tasks that end before the window start, whatever their rank`() {
    #expect(node.admits(.task(.cpus(1), limit: 59)) == 8)
    #expect(node.admits(.task(.cpus(1), rank: -99, limit: 60)) == 0)
    #expect(node.admits(.task(.cpus(0))) == 0)
  }

  @Test mutating func `the time for a stop counts`() {
    var task = Applicant.task(.cpus(1), limit: 50)
    task.boundWithStop = .seconds(70)
    #expect(node.admits(task) == 0)
  }
}

@Suite("Claims: room that is taken from now on") struct TakenRoomRuleTests {
  private var node = ClaimedNode()
  private let urgent = Applicant.task(.cpus(1), rank: -99, limit: 1)

  @Test mutating func `an offer keeps its room, also from the next request of its framework`() {
    node.apply(OfferRule.self) { [urgent] in $0.offeredGangs = [.init(to: urgent.key, of: .cpus(6), on: [0])]
    }
    #expect(node.admits(urgent) == 2)
  }

  @Test mutating func `a returned gang keeps the room of the members that have ended`() {
    node.apply(ReturnedGangRule.self) { $0.returnedMembers = [(0, .cpus(5))] }
    #expect(node.admits(urgent) == 3)
  }

  @Test mutating func `tasks that wait for their inputs keep room until the next round`() {
    node.table.add(InputWaitRule.claim(for: 3, of: .cpus(2), on: 0))
    #expect(node.admits(urgent) == 2)
    node.table.replaceStanding(by: [], node.rooms)
    #expect(node.admits(urgent) == 8)
  }
}

@Suite("Claims: CPUs for idle GPUs") struct IdleGPURuleTests {
  private var node = ClaimedNode(cpus: 8, gpus: 4)
  private let plain = Applicant.task(.cpus(1), queue: 1)

  private mutating func demand(_ count: Int, _ needs: TaskNeeds, priority: Int32 = 0) {
    let demand = IdleGPURule.Demand(
      of: Applicant.task(needs).key,
      priority: priority,
      for: count,
      needs,
      on: [0]
    )
    node.apply(IdleGPURule.self) { $0.gpuDemands = [demand] }
  }

  @Test(arguments: [(3, 0, 5), (99, 0, 4), (99, -1, 8)])
  mutating func `tasks without GPUs leave room, unless they are more urgent`(
    count: Int,
    priority: Int32,
    admitted: Int
  ) {
    demand(count, .cpus(1, gpuMillis: 1_000), priority: priority)
    #expect(node.admits(plain) == admitted)
    #expect(node.admits(.task(.cpus(2, gpuMillis: 1_000), queue: 2)) == 4)
  }

  @Test mutating func `a tiny fraction of a GPU keeps nothing`() {
    demand(99, .cpus(8, gpuMillis: 10))
    #expect(node.admits(plain) == 8)
  }

  @Test mutating func `tasks that already exceed their part get no further room`() {
    node.run(.cpus(4, gpuMillis: 1_000))
    demand(99, .cpus(4, gpuMillis: 1_000))
    #expect(node.admits(plain) == 4)
  }

  @Test mutating func `a short task uses the CPUs that are too few for a task with GPUs`() {
    node.run(.cpus(5), until: 100)
    demand(1, .cpus(8, gpuMillis: 4_000))
    #expect(node.admits(plain) == 0)
    #expect(node.admits(.task(.cpus(1), queue: 1, limit: 100)) == 3)
  }

  @Test mutating func `a task with GPUs passes the claim of one without`() {
    node.run(.cpus(4), until: 100)
    demand(2, .cpus(2, gpuMillis: 1_000))
    node.wait(.task(.cpus(4), queue: 1))
    #expect(node.admits(.task(.cpus(2, gpuMillis: 1_000), queue: 2)) == 2)
  }

  @Test mutating func `the first of two waiting tasks with GPUs can start`() {
    let first = Applicant.task(.cpus(2, gpuMillis: 1_000))
    demand(1, first.needs)
    node.wait(first)
    node.wait(.task(.cpus(8, gpuMillis: 1_000), queue: 1))
    #expect(node.admits(first) == 1)
  }

  @Test mutating func `a waiting task doesn't count on the CPUs of busy GPUs`() {
    node.run(.cpus(4, gpuMillis: 4_000), until: 10)
    node.run(.cpus(2), until: 100)
    demand(9, .cpus(4, gpuMillis: 4_000))
    node.wait(.task(.cpus(4), queue: 1))
    #expect(node.admits(.task(.cpus(1), queue: 2)) == 0)
    #expect(node.admits(.task(.cpus(1), queue: 2, limit: 100)) == 2)
  }
}
