import ReeveCore
package import ReeveModel

/// One cell of the matrix of shares: users who always have tasks waiting.
package struct ShareCell: Sendable {
  /// The needs of a task on each of its nodes.
  package struct Request: Sendable {
    package let name: String
    let perNode: ResourceSet
    let nodes: Int
    /// The limits of a user's tasks in a cell with the trait `log`.
    var timeLimits: [TimeSpan] = []

    init(_ name: String, cpus: Int64 = 1, memoryGiB: Int64 = 1, gpus: Int64 = 0, nodes: Int = 1) {
      self.name = name
      self.nodes = nodes
      perNode = ResourceSet(
        Resources(cpuMillis: cpus * 1_000, memory: memoryGiB << 30),
        .gpus(millis: gpus * 1_000)
      )
    }

    func template(sleeping time: TimeSpan) -> TaskTemplate {
      var template = TaskTemplate.sleeping(time)
      template.resources = perNode.standard
      template.placement.units = .gpus(millis: perNode[CustomResourceAmount.gpuName])
      template.nodes = nodes
      return template
    }

    static let cpu = Request("cpu")
    static let node = Request("node", cpus: 4)
    static let gang = Request("gang", cpus: 4, nodes: 3)
    static let gpu = Request("gpu", gpus: 1)
    static let gpuGang = Request("gpugang", cpus: 2, gpus: 2, nodes: 2)
  }

  package enum Trait: String, Sendable {
    /// The tasks of the first user take one second.
    case short
    /// All users have a framework instead of a job.
    case frameworks
    /// Every second user has a framework instead of a job.
    case mixed
    /// The first user has a framework and a job.
    case both
    /// Each framework has its own role, with the weight of its user.
    case roles
    /// The nodes are of two kinds, and only one can have GPUs.
    case unequal
    /// Tasks have twice their mean run time as their time limit.
    case limits
    /// There are four racks instead of one.
    case racks
    /// The second user has the weight 3.
    case weights
    /// The users have the sizes and time limits of a job log, and arrive together.
    case log
  }

  package struct User: Sendable {
    let name: String
    let request: Request
    package let meanRunTime: TimeSpan
    package var weight: Double
    let hasJob: Bool
    let hasFramework: Bool

    var jobID: JobID { JobID(name) }
    var frameworkID: JobID { JobID(name + "-framework") }
  }

  package var users: [User]
  /// The users take these in turn.
  package let requests: [Request]
  package let traits: [Trait]
  let nodes: [NodeBlueprint]
  /// The measured time. It follows a warm-up, because the first user to arrive takes everything.
  let period: Range<TimeSpan>

  /// `seconds` is the mean run time, and the period is `turnovers` times as long.
  ///
  /// Without `nodes`, the cluster has 16 for gangs, or else 8.
  init(
    _ userCount: Int,
    _ requests: [Request],
    _ traits: [Trait],
    on nodes: [NodeBlueprint]? = nil,
    seconds: Int64 = 100,
    turnovers: Int64? = nil
  ) {
    self.requests = requests
    self.traits = traits
    users = (0..<userCount).map { i in
      let hasJob = !traits.contains(.frameworks) && (i.isMultiple(of: 2) || !traits.contains(.mixed))
      return User(
        name: "user\(i)",
        request: requests[i % requests.count],
        meanRunTime: .seconds(i == 0 && traits.contains(.short) ? 1 : seconds),
        weight: i == 1 && traits.contains(.weights) ? 3 : 1,
        hasJob: hasJob,
        hasFramework: !hasJob || i == 0 && traits.contains(.both)
      )
    }
    let gpus = requests.contains { !$0.perNode.custom.isEmpty } ? 2 : 0
    let kinds =
      traits.contains(.unequal)
      ? [NodeBlueprint(cpus: 4), NodeBlueprint(cpus: 8, gpus: 2 * gpus)]
      : [NodeBlueprint(cpus: 4, gpus: gpus)]
    let nodeCount = requests.contains { $0.nodes > 1 } ? 16 : 8
    self.nodes = nodes ?? (0..<nodeCount).map { kinds[$0 % kinds.count] }
    let turnovers = turnovers ?? (traits.contains(.short) ? 10 : 16)
    period = TimeSpan.seconds(3 * seconds)..<TimeSpan.seconds((3 + turnovers) * seconds)
  }

  /// The indices of the users who differ only in their names. In a log, their time limits may differ, too.
  var groups: [[Int]] {
    let kinds = users.map {
      ($0.request.name, traits.contains(.log) ? .zero : $0.meanRunTime, $0.weight, $0.hasJob, $0.hasFramework)
    }
    return kinds.indices.compactMap { user in
      let group = kinds.indices.filter { kinds[$0] == kinds[user] }
      return group.first == user ? group : nil
    }
  }

  /// Submits the work of all users. Run times vary by half of their mean, so that tasks don't end together.
  func start(seed: UInt64) throws(Refusal) -> VirtualCluster {
    var policy = PolicySetting.ofNewCluster
    policy.criteria.shares = users.filter { $0.weight != 1 }.map { .init(user: $0.name, share: $0.weight) }
    let machines = try nodes.inRacks(traits.contains(.racks) ? 4 : 1)
    let cluster = VirtualCluster(machines, policy: policy, linkDelay: .milliseconds(1))
    var chance = SeededRandom(seed)
    cluster.runTime = { [meanRunTime = cluster.runTime] spawn in
      meanRunTime(spawn).map { .microseconds(Int64(Double($0.microseconds) * (0.5 + chance.fraction()))) }
    }
    for (index, user) in users.enumerated() {
      if traits.contains(.log) {
        cluster.sendToMaster(.callerSeen(Caller(user: user.name, access: .user)))
        cluster.submit(logJob(ofUser: index))
      } else {
        submitTasks(of: user, to: cluster)
        cluster.run(for: .seconds(1))
      }
    }
    return cluster
  }

  /// Runs the cell to the end of its period.
  package func run(seed: UInt64 = 1) throws(Refusal) -> VirtualCluster {
    let cluster = try start(seed: seed)
    cluster.run(until: period.upperBound)
    // An accept may cross the withdrawal of its offer.
    if let refusal = cluster.refusals.first(where: { $0.code != .conflict }) { throw refusal }
    return cluster
  }

  /// Submits twice as many tasks as the whole cluster could run.
  private func submitTasks(of user: User, to cluster: VirtualCluster) {
    var template = user.request.template(sleeping: user.meanRunTime)
    if traits.contains(.limits) { template.timeLimit = user.meanRunTime + user.meanRunTime }
    let turnovers = Int(period.upperBound.seconds / user.meanRunTime.seconds)
    let count = 2 * turnovers * template.resources.count(in: nodes.total.standard) / template.nodes
    var framework = FrameworkInfo(id: user.frameworkID, user: user.name)
    if traits.contains(.roles) {
      framework.role = user.name
      cluster.execute(.role(RoleChange(name: user.name, weight: user.weight)))
    } else {
      cluster.sendToMaster(.callerSeen(Caller(user: user.name, access: .user)))
    }
    if user.hasJob { cluster.submit(JobSpec(user.jobID.text, user: user.name, count: count, of: template)) }
    if user.hasFramework { cluster.subscribe(framework, count: count, of: template) }
  }
}
