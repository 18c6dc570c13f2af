import ReeveCore
import ReeveModel
import ReeveSimulation
import ReeveTestSupport

extension VirtualCluster {
  /// Submits the one job of a user, and lets a second pass.
  func start(
    _ user: String,
    count: Int = 1,
    cpus: Int = 1,
    gpuMillis: Int64 = 0,
    nodes: Int = 1,
    seconds: Int64 = 10,
    hasLimit: Bool = true,
    priority: Int32 = 0,
    role: String = "",
    inputs: [String] = [],
    asFramework: Bool = false,
    isExclusive: Bool = false
  ) {
    var template = TaskTemplate.sleeping(.seconds(seconds), cpus: cpus, gpuMillis: gpuMillis)
    template.nodes = nodes
    template.priority = priority
    template.inputs = inputs
    template.placement.isExclusive = isExclusive
    template.timeLimit = hasLimit ? .seconds(2 * seconds) : nil
    var job = JobSpec(user, user: user, count: count, of: template)
    job.role = role
    job.mayWaitForNodes = true
    if asFramework {
      subscribe(FrameworkInfo(id: job.id, role: role, user: user), count: count, of: template)
    } else {
      submit(job)
    }
    run(for: .seconds(1))
  }

  func limit(_ user: String, to resources: Resources) {
    var change = UserChange(name: user)
    change.limits.resources = ResourceQuota(resources)
    execute(.user(change))
  }

  func count(_ user: String) -> Int { running.count { $0.spawn.shared.user == user } }

  func racks(of user: String) -> Set<Int> {
    Set(running.filter { $0.spawn.shared.user == user }.map { nodes[$0.node].rack })
  }

  func meanCPUs(_ user: String) -> Double {
    attempts.mean(during: .zero..<now) {
      $0.spawn.shared.user == user ? Double($0.spawn.template.resources.cpuMillis) / 1_000 : 0
    }
  }

  func explanation(of job: JobID, _ index: Int) -> Explanation? {
    if case .explained(let explanation)? = ask(.explain(TaskSelector(job: job, task: "t0.\(index)"))) {
      explanation
    } else {
      nil
    }
  }
}
