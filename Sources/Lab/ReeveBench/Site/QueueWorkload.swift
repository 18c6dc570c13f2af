import ReeveModel
import ReeveSimulation

/// The size of a long queue.
package struct QueueSize: Sendable {
  let users: Int
  /// The number of different requests. Each has one user, one size and one time limit.
  let lanes: Int
  /// The number of waiting jobs. Each has one task.
  let jobs: Int

  package init(users: Int, lanes: Int, jobs: Int) {
    self.users = users
    self.lanes = lanes
    self.jobs = jobs
  }
}

/// A full cluster with a long queue of separate jobs. Equal arguments give the same workload.
struct QueueWorkload: Sendable {
  let nodes: [NodeBlueprint]
  let users: [String]
  /// The time between two ends, and between two arrivals.
  let interval: TimeSpan
  /// Exponential run times give a steady rate of ends from the first second on.
  let meanRunTime: TimeSpan
  /// The jobs that fill the nodes and the queue.
  let initialCount: Int
  private let lanes: [TaskTemplate]

  /// 1,000 nodes have 20 ends per second.
  private static let intervalPerNode = TimeSpan.seconds(50)
  private static let cpusPerNode = 64

  init(nodes count: Int, size: QueueSize) {
    let kinds = (0..<count).map { NodeBlueprint(cpus: Self.cpusPerNode, gpus: $0.isMultiple(of: 4) ? 8 : 0) }
    let racks = min(max(1, count / 25), 1_000)
    nodes = kinds.enumerated().map { index, kind in
      var node = kind
      node.rack = index * racks / count
      return node
    }
    users = (0..<size.users).map { "user-\($0)" }
    var chance = SeededRandom(1)
    lanes = (0..<size.lanes).map { lane in
      var template = Self.request(onAtMost: count, &chance)
      // No task reaches its limit during a run.
      template.timeLimit = .seconds(3_600 + 60 * Int64(lane / size.users))
      return template
    }
    let cpus = lanes.reduce(0) { $0 + Int($1.resources.cpuMillis) / 1_000 * $1.nodes }
    let runningCount = max(1, count * Self.cpusPerNode * lanes.count / cpus)
    interval = .microseconds(Self.intervalPerNode.microseconds / Int64(count))
    meanRunTime = .microseconds(interval.microseconds * Int64(runningCount))
    initialCount = runningCount + size.jobs
  }

  /// 3 % of the requests are gangs, and 20 % have GPUs.
  private static func request(onAtMost nodeCount: Int, _ chance: inout SeededRandom) -> TaskTemplate {
    switch chance.index(below: 100) {
    case ..<3:
      var template = SiteWorkload.template(cpus: cpusPerNode / 2)
      template.nodes = min(2 << chance.index(below: 3), nodeCount)
      return template
    case ..<23:
      let gpus = 1 << chance.index(below: 3)
      return SiteWorkload.template(cpus: 4 * gpus, gpuMillis: 1_000 * Int64(gpus))
    default: return SiteWorkload.template(cpus: 1 << chance.index(below: 7))
    }
  }

  /// The job with a number from 0 on. The lanes take turns, and so do the users.
  func job(_ number: Int) -> JobSpec {
    let lane = number % lanes.count
    var job = JobSpec.array(0)
    job.id = Self.id(ofJob: number)
    job.templates = [lanes[lane]]
    job.user = users[userIndex(ofJob: number)]
    return job
  }

  func userIndex(ofJob number: Int) -> Int { number % lanes.count % users.count }

  static func id(ofJob number: Int) -> JobID { JobID("job-\(number)") }
}
