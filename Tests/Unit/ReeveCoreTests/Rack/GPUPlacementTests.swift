import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Placement: GPUs") struct GPUPlacementTests {
  private func task(cores: Int = 1, gpuMillis: Int64) -> TaskNeeds {
    TaskNeeds(.cores(cores), PlacementRequest(units: [CustomResourceAmount(gpuMillis: gpuMillis)]))
  }

  /// A node with 16 cores.
  private func node(_ number: NodeNumber, gpus: Int64 = 2, running tasks: TaskNeeds...) -> NodeCapacity {
    var room = NodeCapacity(number: number, total: .cores(16), units: [CustomResourceAmount("gpu", gpus)])
    room.isOpen = true
    for task in tasks { room.add(task) }
    return room
  }

  private func best(for task: TaskNeeds, _ nodes: NodeCapacity...) -> NodeNumber? {
    var index = CapacityIndex(nodes)
    return index.bestNode(for: task, by: .pack).map { nodes[$0].number }
  }

  @Test func `a fraction must fit on one device, and a shared device isn't a whole GPU`() {
    let sizes = [200, 400, 500, 1_000, 2_000].map { task(gpuMillis: $0) }
    var room = node(1, running: task(gpuMillis: 600), task(gpuMillis: 600))
    #expect(sizes.map(room.count(of:)) == [4, 2, 0, 0, 0])
    room.remove(task(gpuMillis: 600))
    #expect(sizes.map(room.count(of:)) == [7, 3, 2, 1, 0])
  }

  @Test func `a fraction goes to the device with the smallest rest`() {
    let loose = node(2, running: task(gpuMillis: 200))
    let tight = node(3, running: task(gpuMillis: 700))
    #expect(best(for: task(gpuMillis: 300), node(1), loose, tight) == 3)
    #expect(best(for: task(gpuMillis: 400), node(1), loose, tight) == 2)
  }

  @Test func `a task without GPUs avoids nodes with idle ones`() {
    #expect(best(for: TaskNeeds(.cores(1)), node(1, running: TaskNeeds(.cores(2))), node(2, gpus: 0)) == 2)
  }

  @Test func `a task doesn't take the last cores beside an idle GPU`() {
    let busy = node(1, running: task(cores: 8, gpuMillis: 1_000))
    #expect(best(for: task(cores: 8, gpuMillis: 1_000), busy, node(2)) == 1)
    #expect(best(for: TaskNeeds(.cores(5)), busy, node(2)) == 2)
    #expect(busy.runLength(of: TaskNeeds(.cores(1)), by: .pack) == 2)
  }

  @Test func `for a whole GPU, only the fractions of one device are preempted`() {
    var room = node(1, running: TaskNeeds(.cores(4)))
    room.extras.sharedGPUs = [.init(device: 0, usedMillis: 1_000), .init(device: 1, usedMillis: 1_000)]
    let halves = (0..<4).map {
      VictimSelection.Preemptible(
        index: $0,
        role: 1,
        priority: Int32($0),
        needs: task(gpuMillis: 500),
        on: room,
        device: $0 % 2,
        ranFor: .seconds(1),
        sequence: 1
      )
    }
    #expect(
      VictimSelection(among: halves, for: task(gpuMillis: 1_000), in: room)?.indices.sorted() == [0, 2]
    )
  }
}
