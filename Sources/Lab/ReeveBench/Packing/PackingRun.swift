import HeapModule
import ReeveCore
import ReeveModel

/// Fills an empty rack with tasks, one after the other.
struct PackingFill {
  /// The number of tasks that were placed before the first one didn't fit.
  private(set) var beforeFirst = 0
  /// The number of tasks that were placed before 1 % of all didn't fit.
  private(set) var beforeHundredth = 0
  /// The share of the most used resource at that point.
  private(set) var utilization = 0.0

  init(_ rule: PackingRule, _ tasks: [TaskMix.MixTask], into empty: CapacityIndex) {
    var rooms = empty
    var used = Resources.zero
    var (placed, refused) = (0, 0)
    for task in tasks {
      if let node = rule.bestNode(for: task.need, in: &rooms) {
        rooms.hold(task.need, on: node)
        used += task.need
        placed += 1
      } else {
        if refused == 0 { beforeFirst = placed }
        refused += 1
        if refused * 100 > max(placed + refused, 100) { break }
      }
    }
    beforeHundredth = placed
    utilization = used.dominantShare(of: empty.reduce(.zero) { $0 + $1.total })
  }
}

/// Simulates tasks that arrive, run and end. If a task doesn't fit, later ones may overtake it.
struct PackingStream {
  /// The time from the first arrival to the last end, relative to a perfect packing.
  private(set) var makespan = 0.0
  /// The mean wait, relative to the mean run time.
  private(set) var wait = 0.0

  /// The arriving work, relative to the capacity of the nodes for the scarcest resource.
  private static let load = 1.2

  private struct PackedTaskEnd: Comparable {
    var at: Double
    var node: Int
    var need: Resources
    static func < (a: PackedTaskEnd, b: PackedTaskEnd) -> Bool { (a.at, a.node) < (b.at, b.node) }
    static func == (a: PackedTaskEnd, b: PackedTaskEnd) -> Bool { (a.at, a.node) == (b.at, b.node) }
  }

  init(_ rule: PackingRule, _ tasks: [TaskMix.MixTask], onto empty: CapacityIndex) {
    let work = Self.work(of: tasks, in: empty.reduce(.zero) { $0 + $1.total })
    let between = work / Self.load / Double(tasks.count)
    let shapeOf = Self.shapes(of: tasks)
    let shapeCount = (shapeOf.max() ?? 0) + 1
    var rooms = empty
    var ends = Heap<PackedTaskEnd>()
    var waiting: [Int] = []
    var (next, last, waited) = (0, 0.0, 0.0)
    while next < tasks.count || !ends.isEmpty {
      let arrival = next < tasks.count ? Double(next) * between : .infinity
      let now = min(arrival, ends.min?.at ?? .infinity)
      while let end = ends.min, end.at <= now {
        rooms.release(end.need, on: end.node)
        ends.removeMin()
      }
      if arrival <= now {
        waiting.append(next)
        next += 1
      }
      var isFull = [Bool](repeating: false, count: shapeCount)
      waiting.removeAll { i in
        guard !isFull[shapeOf[i]] else { return false }
        guard let node = rule.bestNode(for: tasks[i].need, in: &rooms) else {
          isFull[shapeOf[i]] = true
          return false
        }
        rooms.hold(tasks[i].need, on: node)
        ends.insert(PackedTaskEnd(at: now + tasks[i].time.seconds, node: node, need: tasks[i].need))
        last = max(last, now + tasks[i].time.seconds)
        waited += now - Double(i) * between
        return true
      }
    }
    makespan = last / work
    wait = waited / tasks.reduce(0) { $0 + $1.time.seconds }
  }

  /// The shortest time in which the nodes could do all work. The scarcest resource decides.
  private static func work(of tasks: [TaskMix.MixTask], in total: Resources) -> Double {
    let shares = tasks.map { (shares: $0.need.shares(of: total), time: $0.time.seconds) }
    return max(
      shares.reduce(0) { $0 + $1.shares.cpus * $1.time },
      shares.reduce(0) { $0 + $1.shares.memory * $1.time },
      shares.reduce(0) { $0 + $1.shares.disk * $1.time }
    )
  }

  /// The number of each task's shape. If a task fits on no node, the others of its shape don't, either.
  private static func shapes(of tasks: [TaskMix.MixTask]) -> [Int] {
    var numbers: [Resources: Int] = [:]
    return tasks.map { task in
      if let known = numbers[task.need] { return known }
      numbers[task.need] = numbers.count
      return numbers.count - 1
    }
  }
}
