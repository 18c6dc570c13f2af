import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Ready tasks of one shape") struct ReadyTasksTests {
  private static let job = JobNumber(1)

  private static func run(_ rank: Double, _ first: UInt64, _ count: UInt32 = 1) -> ReadyTaskRange {
    ReadyTaskRange(rank: rank, first: TaskNumber(first), count: count, job: job)
  }

  /// Removes all tasks and returns their positions one by one.
  private static func drain(_ queue: inout ReadyTasks, by most: Int = 1) -> [QueuePosition] {
    var positions: [QueuePosition] = []
    while let run = queue.pop(most, before: nil) {
      for i in 0..<UInt64(run.count) {
        positions.append(Self.run(run.rank, run.first.rawValue + i).position)
      }
    }
    return positions
  }

  @Test(arguments: [[1, 3], [3, 1], [2, 3]] as [[UInt32]])
  func `late ranges with the same first task keep all their tasks`(counts: [UInt32]) {
    var queue = ReadyTasks()
    queue.push(Self.run(0, 9, 1))
    for count in counts { queue.push(Self.run(0, 1, count)) }
    var left: [UInt64] = []
    while let run = queue.pop(10, before: nil) {
      left += run.first.rawValue..<run.first.rawValue + UInt64(run.count)
    }
    #expect(left == counts.flatMap { 1...UInt64($0) }.sorted() + [9])
    #expect(queue.isEmpty)
  }

  @Test(arguments: 1...50 as ClosedRange<UInt64>)
  func `tasks leave in order, whatever the order in which ranges were added`(seed: UInt64) {
    var dice = SeededRandom(seed)
    var queue = ReadyTasks()
    var expected: [QueuePosition] = []
    var next: UInt64 = 1
    var runs: [ReadyTaskRange] = []
    for _ in 0..<40 {
      let count = UInt32.random(in: 1...5, using: &dice)
      runs.append(Self.run(Double(Int.random(in: 0...2, using: &dice)), next, count))
      next += UInt64(count) + UInt64.random(in: 0...1, using: &dice)
    }
    if seed > 5 { runs.shuffle(using: &dice) }
    for run in runs {
      queue.push(run)
      for i in 0..<UInt64(run.count) {
        expected.append(Self.run(run.rank, run.first.rawValue + i).position)
      }
    }
    #expect(queue.count == expected.count)
    expected.sort()
    for position in expected { #expect(queue.count(before: position) == expected.firstIndex(of: position)) }
    #expect(queue.first(7).map(\.position).prefix(1) == expected.prefix(1))
    #expect(Self.drain(&queue, by: Int.random(in: 1...4, using: &dice)) == expected)
    #expect(queue.isEmpty && queue.count == 0)
  }

  @Test(arguments: 1...50 as ClosedRange<UInt64>)
  func `removed tasks are gone from all ranges, and the others stay in order`(seed: UInt64) {
    var dice = SeededRandom(seed)
    var queue = ReadyTasks()
    var expected: [QueuePosition] = []
    for _ in 0..<30 {
      let rank = Double(Int.random(in: 0...1, using: &dice))
      let first = UInt64.random(in: 1...80, using: &dice)
      let run = Self.run(rank, first, UInt32.random(in: 1...9, using: &dice))
      queue.push(run)
      for i in 0..<UInt64(run.count) {
        expected.append(Self.run(rank, first + i).position)
      }
    }
    var gone: [TaskRange] = []
    for first in stride(from: 5, to: 85, by: 10) as StrideTo<UInt64> {
      gone.append(TaskRange(first: TaskNumber(first), count: UInt32.random(in: 1...9, using: &dice)))
    }
    let before: Int = queue.count
    let removed = queue.remove(gone)
    expected.removeAll { place in gone.contains { $0.first <= place.task && place.task < $0.end } }
    #expect(queue.count == expected.count && removed == before - expected.count)
    #expect(Self.drain(&queue) == expected.sorted())
  }

  @Test(arguments: 1...50 as ClosedRange<UInt64>)
  func `tasks of overlapping ranges leave in order, some of them twice`(seed: UInt64) {
    var dice = SeededRandom(seed)
    var queue = ReadyTasks()
    var expected: [QueuePosition] = []
    var left: [QueuePosition] = []
    for _ in 0..<60 {
      if Bool.random(using: &dice) {
        let run = Self.run(
          Double(Int.random(in: 0...1, using: &dice)),
          UInt64.random(in: 1...30, using: &dice),
          8
        )
        queue.push(run)
        for i in 0..<8 as Range<UInt64> {
          expected.append(Self.run(run.rank, run.first.rawValue + i).position)
        }
        expected.sort()
      } else if let run = queue.pop(1, before: nil) {
        left.append(run.position)
        #expect(expected.removeFirst() == run.position)
      }
    }
    #expect(Self.drain(&queue) == expected && !left.isEmpty)
  }

  @Test func `only tasks before the limit are taken, and a range is split there`() {
    var queue = ReadyTasks()
    queue.push(Self.run(0, 10, 10))
    let limit = Self.run(0, 13).position
    #expect(queue.pop(100, before: limit) == Self.run(0, 10, 3))
    #expect(queue.pop(100, before: limit) == nil)
    #expect(queue.pop(2, before: nil) == Self.run(0, 13, 2))
    #expect(queue.count == 5)
  }

  @Test func `first returns the next ranges without removing them`() {
    var queue = ReadyTasks()
    for first in [50, 10, 30] as [UInt64] { queue.push(Self.run(0, first, 2)) }
    #expect(queue.first(3).map(\.first.rawValue) == [10, 30])
    #expect(queue.count == 6)
  }
}
