import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Ready queue") struct ReadyQueueTests {
  private static let job = JobNumber(1)
  private static let user = UserNumber(1)

  /// Adds 200 tasks with random shapes and ranks, and returns them in the expected order.
  private static func fill(
    _ queue: inout ReadyQueue,
    shapes: Int,
    _ dice: inout SeededRandom
  ) -> [(position: QueuePosition, shape: ShapeNumber)] {
    var added: [(position: QueuePosition, shape: ShapeNumber)] = []
    var numbers = ShapeTable()
    for number in 1...200 as ClosedRange<UInt64> {
      let resources = Resources.cores(Int.random(in: 1...shapes, using: &dice))
      let shape = numbers.number(of: Shape(resources))
      let run = ReadyTaskRange(
        rank: Double(Int.random(in: -3...3, using: &dice)),
        first: TaskNumber(number),
        job: job
      )
      queue.add(run, shape: shape, ResourceSet(resources), of: user, limit: nil)
      added.append((run.position, shape))
    }
    return added.sorted { $0.position < $1.position }
  }

  @Test(.slow, arguments: 1...30 as ClosedRange<UInt64>)
  func `tasks leave in the order of their positions, whatever their shapes`(seed: UInt64) {
    var dice = SeededRandom(seed)
    var queue = ReadyQueue()
    var expected = Self.fill(&queue, shapes: Int(seed), &dice).map(\.position.task)
    while let run = queue.first {
      let most = Int.random(in: 1...3, using: &dice)
      let tasks = queue.accept(run, count: most) { _, _ in true }
      #expect(!tasks.isEmpty && tasks.count <= most && tasks == Array(expected.prefix(tasks.count)))
      expected.removeFirst(tasks.count)
    }
    #expect(expected.isEmpty)
  }

  @Test(.slow, arguments: 1...30 as ClosedRange<UInt64>)
  func `shapes that were passed over return in the next round`(seed: UInt64) {
    var dice = SeededRandom(seed)
    var queue = ReadyQueue()
    var left = Self.fill(&queue, shapes: 20, &dice)
    for _ in 0..<200 where !left.isEmpty {
      queue.beginPass()
      var open = Set(left.map(\.shape))
      for shape in open { #expect(queue.readyCount(shape) == left.count { $0.shape == shape }) }
      while let run = queue.first {
        let tasks = queue.accept(run, count: 2) { _, _ in true }
        let next = left.filter { open.contains($0.shape) }.prefix(tasks.count).map(\.position.task)
        #expect(tasks == Array(next))
        left.removeAll { tasks.contains($0.position.task) }
        if Bool.random(using: &dice), let blocked = queue.first {
          queue.passOver(blocked)
          open.remove(blocked.shape)
        }
      }
    }
    #expect(left.isEmpty && queue.runs.isEmpty)
  }

  @Test func `a task that isn't ready any more is skipped`() {
    var queue = ReadyQueue()
    let shape = ShapeNumber(0)
    queue.add(
      ReadyTaskRange(rank: 0, first: TaskNumber(1), count: 5, job: Self.job),
      shape: shape,
      ResourceSet(.cores(1)),
      of: Self.user,
      limit: nil
    )
    let run = queue.first
    let tasks = run.map { queue.accept($0, count: 3) { task, _ in task.rawValue != 2 } }
    #expect(tasks?.map(\.rawValue) == [1, 3, 4])
    #expect(queue.readyCount(shape) == 1)
  }

  @Test func `removed tasks aren't counted, and an empty shape isn't wanted`() {
    var queue = ReadyQueue()
    for (shape, first, count) in [(0, 1, 5), (1, 6, 1)] as [(UInt32, UInt64, UInt32)] {
      queue.add(
        ReadyTaskRange(rank: 0, first: TaskNumber(first), count: count, job: Self.job),
        shape: ShapeNumber(shape),
        ResourceSet(.cores(1)),
        of: Self.user,
        limit: nil
      )
    }
    queue.remove(
      [TaskRange(first: TaskNumber(2), count: 2), TaskRange(first: TaskNumber(6), count: 1)],
      of: [Self.user]
    )
    #expect([0, 1].map { queue.readyCount(ShapeNumber($0)) } == [3, 0])
    #expect(queue.runs.map(\.shape) == [ShapeNumber(0)])
    let run = queue.first
    let tasks = run.map { queue.accept($0, count: 9) { _, _ in true } }
    #expect(tasks?.map(\.rawValue) == [1, 4, 5])
  }

  /// A task that ran out of memory gets a new shape, and its old entry can remain in the queue.
  @Test func `a task that is queued with two shapes is taken once`() {
    var queue = ReadyQueue()
    let shapes = [ShapeNumber(0), ShapeNumber(1)]
    for shape in shapes {
      let run = ReadyTaskRange(rank: 0, first: TaskNumber(1), count: 2, job: Self.job)
      queue.add(run, shape: shape, ResourceSet(.cores(shape.index + 1)), of: Self.user, limit: nil)
    }
    var taken: [UInt64] = []
    for _ in 0..<4 {
      guard let run = queue.first else { break }
      taken += queue.accept(run, count: 5) { _, _ in run.shape == shapes[1] }.map(\.rawValue)
    }
    #expect(taken == [1, 2])
    #expect(queue.first == nil)
  }
}
