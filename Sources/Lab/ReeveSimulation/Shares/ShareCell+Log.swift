import ReeveModel

// Cells with the requests of the job log KTH-SP2-1996, which has 212 users.
extension ShareCell {
  /// The log's jobs by their CPUs, rounded up. Wider ones count as 32.
  ///
  /// `minutes` are the percentiles 10, 30, 50, 70 and 90 of their time limits.
  private static let logSizes: [(cpus: Int64, percent: Int, minutes: [Int64])] = [
    (1, 33, [5, 30, 150, 235, 720]),
    (2, 13, [1, 5, 10, 60, 500]),
    (4, 15, [2, 5, 15, 60, 429]),
    (8, 17, [5, 20, 120, 240, 845]),
    (16, 13, [5, 40, 180, 240, 880]),
    (32, 9, [5, 25, 90, 240, 564]),
  ]
  /// The log's jobs use this percentage of their time limits.
  private static let usedPercent: Int64 = 64
  /// No user can run as many in the period, so that tasks with each time limit keep waiting.
  private static let tasksPerUser = 200

  /// The meaning of a job that is wider than a node.
  enum WideJob {
    /// It gets one node.
    case node
    /// It gets one GPU and one CPU for every 8 CPUs of the log.
    case gpus
    /// It gets enough nodes.
    case gang
  }

  /// 200 users on 200 nodes in 4 racks. Each user has one size, and all time limits of that size.
  init(logWith wideJob: WideJob) {
    let requests = Self.logSizes.map { size in
      var request = Self.request(cpus: size.cpus, wideJob)
      request.timeLimits = size.minutes.map { Self.span(minutes: $0) }
      return request
    }
    let byPercent = zip(requests, Self.logSizes).flatMap { Array(repeating: $0, count: $1.percent) }
    self.requests = requests
    traits = [.log, .racks]
    users = (0..<200).map { i in
      // A step that has no divisor in common with 100 mixes the sizes.
      let request = byPercent[i * 37 % 100]
      let meanLimit = request.timeLimits.reduce(0) { $0 + $1.microseconds } / Int64(request.timeLimits.count)
      return User(
        name: "user\(i)",
        request: request,
        meanRunTime: Self.runTime(within: .microseconds(meanLimit)),
        weight: 1,
        hasJob: true,
        hasFramework: false
      )
    }
    nodes = (0..<200).map { NodeBlueprint(cpus: 4, gpus: wideJob == .gpus && $0.isMultiple(of: 2) ? 4 : 0) }
    period = Self.span(minutes: 120)..<Self.span(minutes: 480)
  }

  private static func request(cpus: Int64, _ wideJob: WideJob) -> Request {
    guard cpus > 4 else { return cpus == 1 ? .cpu : cpus == 4 ? .node : Request("2cpus", cpus: 2) }
    return switch wideJob {
    case .node: .node
    case .gpus: cpus == 8 ? .gpu : Request("\(cpus / 8)gpus", cpus: cpus / 8, gpus: cpus / 8)
    case .gang: Request("\(cpus / 4)nodes", cpus: 4, nodes: Int(cpus / 4))
    }
  }

  /// The log runs 600 times faster, so that some tens of tasks end per second, as at a large site.
  private static func span(minutes: Int64) -> TimeSpan { .milliseconds(100 * minutes) }

  private static func runTime(within limit: TimeSpan) -> TimeSpan {
    .microseconds(limit.microseconds * usedPercent / 100)
  }

  /// A job whose tasks take the user's time limits in turn. Users begin with different ones.
  func logJob(ofUser index: Int) -> JobSpec {
    let user = users[index]
    var job = JobSpec(id: user.jobID, user: user.name)
    job.templates = user.request.timeLimits.map { limit in
      var template = user.request.template(sleeping: Self.runTime(within: limit))
      template.timeLimit = limit
      return template
    }
    for task in 0..<Self.tasksPerUser {
      job.append(name: "t\(task)", template: (index + task) % job.templates.count, arguments: [], after: [])
    }
    return job
  }
}
