/// Packs tasks into slices, several per slice if they fit.
///
/// Tasks that fill a slice exactly go first. The others are packed by first-fit decreasing, smallest slices
/// first. Equal tasks and equal slices are handled as groups, so the cost depends on the number of sizes.
package struct SlicePacking: Sendable {
  /// Partly filled slices, grouped by their remaining resources. Empty ones are in `unusedSlices`.
  private var partlyFilledSlices: [(left: ResourceSet, count: Int, of: Int)] = []
  private var unusedSlices: [(size: ResourceSet, count: Int)]
  private let offeredCounts: [Int]
  /// Indices of slices, smallest first.
  private let smallestFirst: [Int]
  /// Number of tasks by size, for each index of `slices`.
  private(set) package var contents: [[ResourceSet: Int]]

  /// - Parameter slices: sizes with the number of slices of each.
  package init(_ slices: [(size: ResourceSet, count: Int)]) {
    unusedSlices = slices
    offeredCounts = slices.map(\.count)
    let total = slices.reduce(ResourceSet.zero) { $0 + $1.size * $1.count }
    let amounts = slices.map { RankedSize($0.size, of: total) }
    smallestFirst = slices.indices.sorted { (amounts[$0], $0) < (amounts[$1], $1) }
    contents = slices.map { _ in [:] }
  }

  /// Packs tasks into the slices.
  /// - Parameter tasks: sizes with the number of tasks of each. Order and repeats don't matter.
  /// - Returns: the size that doesn't fit. `nil`: all tasks fit.
  package mutating func put(_ tasks: [(size: ResourceSet, count: Int)]) -> ResourceSet? {
    var counts: [ResourceSet: Int] = [:]
    for (size, count) in tasks { counts[size, default: 0] += count }
    fillExactly(with: &counts)
    let total = unusedSlices.reduce(ResourceSet.zero) { $0 + $1.size * $1.count }
    let amounts = counts.map { (amount: RankedSize($0.key, of: total), count: $0.value) }
    for (amount, count) in amounts.sorted(by: { $1.amount < $0.amount }) {
      var unplacedCount = count
      fill(&unplacedCount, with: amount.size)
      guard unplacedCount == 0 else { return amount.size }
    }
    return nil
  }

  /// Orders sizes by dominant share, then by the sum of shares, then by each resource.
  ///
  /// The last step makes the order total.
  private struct RankedSize: Comparable {
    let largestShare: Double
    let shareSum: Double
    let size: ResourceSet

    init(_ size: ResourceSet, of total: ResourceSet) {
      let shares = size.standard.shares(of: total.standard)
      largestShare = size.dominantShare(of: total)
      shareSum = shares.cpus + shares.memory + shares.disk
      self.size = size
    }

    static func < (one: RankedSize, other: RankedSize) -> Bool {
      guard one.rank == other.rank else { return one.rank < other.rank }
      return one.size.custom.lexicographicallyPrecedes(other.size.custom) {
        ($0.name, $0.millis) < ($1.name, $1.millis)
      }
    }

    private var rank: (Double, Double, Int64, Int64, Int64) {
      (largestShare, shareSum, size.standard.cpuMillis, size.standard.memory, size.standard.disk)
    }
  }

  /// Packs tasks into slices of exactly their size.
  ///
  /// This is optimal: the tasks that the slice would hold instead fit wherever this task would go.
  private mutating func fillExactly(with tasks: inout [ResourceSet: Int]) {
    for index in unusedSlices.indices {
      let (size, free) = unusedSlices[index]
      guard let taskCount = tasks[size] else { continue }
      let count = min(taskCount, free)
      guard count > 0 else { continue }
      tasks[size] = taskCount - count
      unusedSlices[index].count -= count
      contents[index][size, default: 0] += count
    }
  }

  /// Number of slices of each size that hold a task.
  package var used: [Int] { zip(offeredCounts, unusedSlices).map { $0 - $1.count } }

  private mutating func fill(_ unplacedCount: inout Int, with size: ResourceSet) {
    // Slices that this loop splits are considered in the next round.
    for i in partlyFilledSlices.indices where unplacedCount > 0 && partlyFilledSlices[i].count > 0 {
      let (freeRoom, count, sizeIndex) = partlyFilledSlices[i]
      let usedSlices = fillSlices(&unplacedCount, size, outOf: freeRoom, count, of: sizeIndex)
      partlyFilledSlices[i].count -= usedSlices
    }
    for i in smallestFirst where unplacedCount > 0 && unusedSlices[i].count > 0 {
      let (slice, count) = unusedSlices[i]
      let usedSlices = fillSlices(&unplacedCount, size, outOf: slice, count, of: i)
      unusedSlices[i].count -= usedSlices
    }
    partlyFilledSlices.removeAll { $0.count == 0 }
  }

  /// - Returns: the number of slices that got a task.
  private mutating func fillSlices(
    _ unplacedCount: inout Int,
    _ size: ResourceSet,
    outOf slice: ResourceSet,
    _ count: Int,
    of index: Int
  ) -> Int {
    let countPerSlice = min(unplacedCount, size.count(in: slice))
    guard countPerSlice > 0 else { return 0 }
    let fullSlices = min(count, unplacedCount / countPerSlice)
    partlyFilledSlices.append((slice - size * countPerSlice, fullSlices, index))
    contents[index][size, default: 0] += fullSlices * countPerSlice
    unplacedCount -= fullSlices * countPerSlice
    guard unplacedCount > 0, fullSlices < count else { return fullSlices }
    partlyFilledSlices.append((slice - size * unplacedCount, 1, index))
    contents[index][size, default: 0] += unplacedCount
    unplacedCount = 0
    return fullSlices + 1
  }
}

extension ResourceSet {
  /// How often a task of this size fits into a slice.
  ///
  /// A fraction doesn't go into several GPUs, because their sum doesn't say whether it fits on one of them.
  fileprivate func count(in slice: ResourceSet) -> Int {
    custom.reduce(standard.count(in: slice.standard)) { count, need in
      need.millis < 1_000 && slice[need.name] > 1_000 ? 0 : min(count, Int(slice[need.name] / need.millis))
    }
  }
}
