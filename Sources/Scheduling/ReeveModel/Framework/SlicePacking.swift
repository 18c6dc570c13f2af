/// Packs tasks into slices, several per slice if they fit.
///
/// Tasks that fill a slice exactly go first. The others are packed by first-fit decreasing, smallest slices
/// first. Equal tasks and equal slices are handled as groups, so the cost depends on the number of sizes.
package struct SlicePacking: Sendable {
  /// Partly filled slices, grouped by their remaining resources. Empty ones are in `unusedSlices`.
  private var partlyFilledSlices: [(left: Resources, count: Int, of: Int)] = []
  private var unusedSlices: [(size: Resources, count: Int)]
  private let offeredCounts: [Int]
  /// Indices of slices, smallest first.
  private let smallestFirst: [Int]
  /// Number of tasks by size, for each index of `slices`.
  private(set) package var contents: [[Resources: Int]]

  /// - Parameter slices: sizes with the number of slices of each.
  package init(_ slices: [(size: Resources, count: Int)]) {
    unusedSlices = slices
    offeredCounts = slices.map(\.count)
    let total = slices.reduce(Resources.zero) { $0 + $1.size * $1.count }
    let amounts = slices.map { RankedSize($0.size, of: total) }
    smallestFirst = slices.indices.sorted { (amounts[$0], $0) < (amounts[$1], $1) }
    contents = slices.map { _ in [:] }
  }

  /// Packs tasks into the slices.
  /// - Parameter tasks: sizes with the number of tasks of each. Order and repeats don't matter.
  /// - Returns: the size that doesn't fit. `nil`: all tasks fit.
  package mutating func put(_ tasks: [(size: Resources, count: Int)]) -> Resources? {
    var counts: [Resources: Int] = [:]
    for (size, count) in tasks { counts[size, default: 0] += count }
    fillExactly(with: &counts)
    let total = unusedSlices.reduce(Resources.zero) { $0 + $1.size * $1.count }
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
    let size: Resources

    init(_ size: Resources, of total: Resources) {
      let shares = size.shares(of: total)
      largestShare = max(shares.cpus, shares.memory, shares.disk)
      shareSum = shares.cpus + shares.memory + shares.disk
      self.size = size
    }

    static func < (one: RankedSize, other: RankedSize) -> Bool {
      (one.largestShare, one.shareSum, one.size.cpuMillis, one.size.memory, one.size.disk)
        < (other.largestShare, other.shareSum, other.size.cpuMillis, other.size.memory, other.size.disk)
    }
  }

  /// Packs tasks into slices of exactly their size.
  ///
  /// This is optimal: the tasks that the slice would hold instead fit wherever this task would go.
  private mutating func fillExactly(with tasks: inout [Resources: Int]) {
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

  private mutating func fill(_ unplacedCount: inout Int, with size: Resources) {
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
    _ size: Resources,
    outOf slice: Resources,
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
