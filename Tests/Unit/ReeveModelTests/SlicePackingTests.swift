import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Slice packing") struct SlicePackingTests {
  @Test func `the fewest slices are used, and a size that doesn't fit is returned`() {
    var packing = SlicePacking([(.cores(4), 1_000_000)])
    #expect(packing.put([(.cores(1), 4_000_000)]) == nil)
    #expect(packing.used == [1_000_000])
    #expect(packing.put([(.cores(1), 1)]) == .cores(1))
  }

  @Test func `tasks of several sizes are packed into slices of several sizes`() {
    var packing = SlicePacking([(.cores(2), 2), (.cores(8), 1)])
    #expect(packing.put([(.cores(5), 1), (.cores(3), 1), (.cores(2), 1)]) == nil)
    #expect(packing.used == [1, 1])
    #expect(packing.put([(.cores(4), 1)]) == .cores(4))
  }

  @Test func `one task of exactly the size of each slice always fits`() {
    for seed in UInt64(0)..<200 {
      var dice = SeededRandom(seed)
      let slices = (0..<Int.random(in: 1...20, using: &dice)).map { _ in
        (
          size: ResourceSet.cores(
            Int.random(in: 1...4, using: &dice),
            memory: Int.random(in: 1...16, using: &dice)
          ),
          count: Int.random(in: 1...3, using: &dice)
        )
      }
      var packing = SlicePacking(slices)
      #expect(packing.put(slices.shuffled(using: &dice)) == nil, "seed \(seed)")
      #expect(packing.used == slices.map(\.count))
    }
  }

  @Test func `custom resources limit the tasks of a slice, and a fraction stays on one GPU`() {
    func size(_ cores: Int, gpuMillis: Int64) -> ResourceSet {
      ResourceSet(.cores(cores), [CustomResourceAmount(gpuMillis: gpuMillis)])
    }
    var packing = SlicePacking([(size(8, gpuMillis: 1_000), 3), (.cores(8), 1)])
    #expect(packing.put([(size(1, gpuMillis: 400), 5)]) == nil && packing.used == [3, 0])
    packing = SlicePacking([(size(8, gpuMillis: 2_000), 1)])
    #expect(packing.put([(size(1, gpuMillis: 600), 3)]) != nil)
  }

  @Test(arguments: [
    Case(
      "what fills a slice goes there, in whatever order it comes",
      slices: [(2, 1, 1), (1, 2, 1), (1, 1, 2), (4, 4, 1)],
      tasks: [(1, 1, 1), (4, 4, 1), (1, 2, 1), (1, 1, 1), (2, 1, 1)],
      used: [1, 1, 2, 1]
    ),
    Case(
      "what fills a slice does not go where another task leaves room",
      slices: [(4, 4, 1), (1, 1, 1)],
      tasks: [(3, 3, 1), (1, 1, 1)],
      used: [1, 1]
    ),
    Case(
      "what needs more besides what is scarce goes first, and not into the largest",
      slices: [(1, 4, 1), (1, 2, 2)],
      tasks: [(1, 1, 1), (1, 3, 1)],
      used: [1, 1]
    ),
    Case("small tasks share slices", slices: [(4, 4, 3)], tasks: [(1, 1, 4), (3, 3, 2)], used: [3]),
    Case(
      "room beside others is filled before a slice is begun",
      slices: [(8, 8, 1), (2, 2, 2)],
      tasks: [(2, 2, 1), (5, 5, 1), (3, 3, 1)],
      used: [1, 1]
    ),
    Case(
      "of offers of one shape the first is filled first",
      slices: [(1, 2, 2), (1, 2, 2)],
      tasks: [(1, 2, 3)],
      used: [2, 1]
    ),
    Case(
      "so it is with several tasks in a slice",
      slices: [(2, 2, 1), (2, 2, 3)],
      tasks: [(1, 1, 5)],
      used: [1, 2]
    ),
    Case(
      "of tasks of equal shares those of more cores go first",
      slices: [(4, 4, 1), (3, 3, 1)],
      tasks: [(1, 3, 1), (3, 1, 2)],
      used: [1, 1]
    ),
    Case(
      "of slices of equal shares that of fewer cores is begun first",
      slices: [(4, 2, 1), (2, 4, 1)],
      tasks: [(1, 1, 1)],
      used: [0, 1]
    ),
    Case(
      "a million of either",
      slices: [(4, 4, 1_000_000), (2, 2, 1_000_000)],
      tasks: [(1, 1, 3_000_000), (3, 3, 500_000)],
      used: [625_000, 1_000_000]
    ),
  ])
  func `tasks use the expected slices, in either order`(_ example: Case) {
    for tasks in [example.tasks, example.tasks.reversed()] {
      var packing = SlicePacking(example.slices)
      #expect(packing.put(tasks) == nil)
      #expect(packing.used == example.used)
    }
  }

  struct Case: Sendable, CustomTestStringConvertible {
    let testDescription: String
    let slices: [(size: ResourceSet, count: Int)]
    let tasks: [(size: ResourceSet, count: Int)]
    let used: [Int]

    /// Each slice and each task is (cores, GiB, count).
    init(_ name: String, slices: [(Int, Int, Int)], tasks: [(Int, Int, Int)], used: [Int]) {
      testDescription = name
      self.slices = slices.map { (.cores($0, memory: $1), $2) }
      self.tasks = tasks.map { (.cores($0, memory: $1), $2) }
      self.used = used
    }
  }

  @Test func `slices never hold more than fits, and each task is in exactly one`() {
    var packed = 0
    for seed in UInt64(0)..<400 {
      var dice = SeededRandom(seed)
      func size(_ most: Int) -> ResourceSet {
        .cores(Int.random(in: 1...most, using: &dice), memory: Int.random(in: 1...most, using: &dice))
      }
      let slices = (0..<Int.random(in: 1...3, using: &dice)).map { _ in
        (size: size(8), count: Int.random(in: 1...20, using: &dice))
      }
      let tasks = (0..<Int.random(in: 1...4, using: &dice)).map { _ in
        (size: size(4), count: Int.random(in: 1...20, using: &dice))
      }
      var packing = SlicePacking(slices)
      guard packing.put(tasks) == nil else { continue }
      packed += 1
      for (slice, (used, contents)) in zip(slices, zip(packing.used, packing.contents)) {
        #expect(used <= slice.count)
        let need = contents.reduce(ResourceSet.zero) { $0 + $1.key * $1.value }
        #expect(need.standard.fits(in: slice.size.standard * used), "seed \(seed)")
        #expect(!contents.keys.contains { !$0.standard.fits(in: slice.size.standard) }, "seed \(seed)")
      }
      let all = packing.contents.reduce(into: [ResourceSet: Int]()) { $0.merge($1, uniquingKeysWith: +) }
      let wanted = tasks.reduce(into: [ResourceSet: Int]()) { $0[$1.size, default: 0] += $1.count }
      #expect(all == wanted, "seed \(seed)")
    }
    #expect(packed > 50)
  }
}

extension ResourceSet {
  fileprivate static func cores(_ count: Int, memory: Int = 0) -> ResourceSet {
    ResourceSet(.cores(count, memory: memory))
  }
}
