import ReeveModel
import ReeveSimulation

/// The nodes, users and jobs of a shared cluster. Equal arguments give the same workload.
struct SiteWorkload: Sendable {
  let nodes: [NodeBlueprint]
  let roles: [(name: String, weight: Int, cpusMax: Int64)]
  let users: [(name: String, role: String, cpusMax: Int64)]
  let tasks: Int
  /// The pods that fit on one of the nodes.
  private let pods: [TaskTemplate]

  private enum Kind { case array, workflow, single, pod, gang, reader, preferring, urgent }

  /// Each kind's thousandths of all tasks, and its largest job. The frameworks launch the other 40.
  private static let mixture: [(kind: Kind, share: Int, sizeMax: Int)] = [
    (.array, 507, 2_000), (.workflow, 200, 200), (.single, 50, 1), (.pod, 100, 40), (.gang, 1, 1),
    (.reader, 50, 200), (.preferring, 50, 200), (.urgent, 2, 20),
  ]
  static let urgentPriority: Int32 = 10
  static let frameworkTask = template(cpus: 1)
  /// The most frequent nodes and pods of Alibaba's trace, which stand in for missing files.
  private static let usualNodes = [(96, 8), (96, 8), (104, 2), (32, 0)].map {
    NodeBlueprint(cpus: $0, gpus: $1)
  }
  private static let usualPods = [(3, 810), (11, 1_000), (12, 470), (8, 470), (19, 1_000)].map {
    template(cpus: $0, gpuMillis: $1)
  }

  /// Samples or repeats the inventory to get `count` nodes. Five nodes serve one user.
  init(nodes count: Int, tasks: Int, inventory: [NodeBlueprint]?, pods: [TaskTemplate]?) throws(Refusal) {
    let inventory = inventory ?? Self.usualNodes
    let sample = (0..<count).map { inventory[$0 * inventory.count / count] }
    let cpus = sample.total.standard.cpuMillis / 1_000
    // No limit may exclude a task that fits on a node, or a gang.
    let cpusMin = max(256, sample.map { $0.resources.cpuMillis / 1_000 + 1 }.max() ?? 0)
    let userCount = max(20, count / 5)
    let kinds = Set(sample)
    nodes = sample.dealt(toRacks: min(max(2, count / 25), 1_000))
    roles = (0..<10).map { ("role-\($0)", 1 + $0 % 3, max(cpusMin, cpus / 5)) }
    let equalShare = cpus / Int64(userCount)
    users = (0..<userCount).map { ("user-\($0)", "role-\($0 % 10)", max(cpusMin, equalShare << ($0 % 3))) }
    self.tasks = tasks
    self.pods = (pods ?? Self.usualPods).filter { pod in
      kinds.contains {
        pod.resources.fits(in: $0.resources) && pod.placement.units.fits(in: $0.units)
          && pod.constraints.areMet(by: NodeAttributes(node: "", rack: "", reported: $0.attributes))
      }
    }
    guard !self.pods.isEmpty else {
      throw Refusal(.invalid, field: "pods", "no pod fits on the \(count) nodes", hint: "add nodes with GPUs")
    }
  }

  var frameworks: [(id: String, role: String, tasks: Int)] {
    (0..<2).map { ("framework-\($0)", roles[$0].name, tasks * 20 / 1_000) }
  }

  /// The number of files in the share `blocks`.
  var blocks: Int { 200 + 4 * nodes.count }

  /// All jobs, in the order of their arrival. Urgent ones arrive evenly within `period`, and others at once.
  func jobs(nodeNames: [String], period: TimeSpan) -> [(arrival: TimeSpan, job: JobSpec)] {
    var chance = SeededRandom(1)
    var jobs: [(arrival: TimeSpan, job: JobSpec)] = []
    for (kind, share, sizeMax) in Self.mixture {
      let total = tasks * share / 1_000
      var count = 0
      while count < total {
        // Small workloads get smaller jobs, so that all users take part.
        let size = min(total - count, 1 + chance.index(below: min(sizeMax, 1 + total / 10)))
        count += size
        let arrival = kind == .urgent ? period.microseconds * Int64(count) / Int64(total + 1) : 0
        jobs.append((.microseconds(arrival), job(kind, size: size, nodeNames: nodeNames, &chance)))
      }
    }
    return jobs.shuffled(using: &chance).sorted { $0.arrival < $1.arrival }
  }

  private func job(_ kind: Kind, size: Int, nodeNames: [String], _ chance: inout SeededRandom) -> JobSpec {
    var template = Self.template(cpus: [1, 1, 2, 4][chance.index(below: 4)])
    var job = JobSpec.array(size > 1 || kind == .reader || kind == .preferring ? size : 0)
    switch kind {
    case .array, .single: break
    case .workflow:
      // Each task waits for two of the layer before, in up to four layers.
      let width = 2 + size / 4
      job = .bench()
      for i in 0..<size {
        let after = i < width ? [] : [i - width, (i / width - 1) * width + (i + 1) % width]
        job.append(name: "t-\(i)", template: 0, arguments: ["\(i)"], after: after.map { UInt32($0) })
      }
    case .pod: template = pods[chance.index(below: pods.count)]
    case .gang:
      template = Self.template(cpus: 8)
      template.nodes = min(2 << chance.index(below: 3), (nodes.count + 1) / 2)
    case .reader:
      template.inputs = ["blocks:%{index}"]
      let first = UInt32(chance.index(below: blocks - size))
      job.arrays[0].runs = [TaskArray.IndexRun(first: first, count: UInt32(size))]
    case .preferring:
      template.preferences = [AttributeConstraint("node", in: ["%{value}"])]
      for _ in 0..<size { job.arrays[0].values.append(nodeNames[chance.index(below: nodeNames.count)]) }
    case .urgent:
      template = Self.template(cpus: 16)
      template.priority = Self.urgentPriority
    }
    if chance.index(below: 2) == 0 { template.timeLimit = .seconds(120) }
    // Virtual nodes register no shares, and the only node with a GPU model may be down.
    job.mayWaitForNodes = kind == .reader || !template.constraints.isEmpty
    job.id = JobID("")
    job.name = "\(kind)"
    job.templates = [template]
    (job.user, job.role, _) = users[chance.index(below: users.count)]
    return job
  }

  static func template(cpus: Int, gpuMillis: Int64 = 0) -> TaskTemplate {
    var template = TaskTemplate.sleeping(nil, cpus: cpus, gpuMillis: gpuMillis)
    template.resources.memory = Int64(cpus) << 31
    return template
  }
}

extension SeededRandom {
  mutating func index(below count: Int) -> Int { Int(next() % UInt64(count)) }
}
