import Foundation
import ReeveModel

/// Values at the limits of validation.
struct ExtremeValues {
  private var random: SeededRandom
  private var names = 0

  init(seed: UInt64) { random = SeededRandom(seed) }

  mutating func one<T>(_ values: T...) -> T { values[Int.random(in: values.indices, using: &random)] }
  mutating func end<T>(of range: ClosedRange<T>) -> T { one(range.lowerBound, range.upperBound) }

  /// A name of the maximum length, different each time.
  private mutating func name(_ bytes: Int = Limits.nameBytes) -> String {
    names += 1
    let number = "\(names)"
    return number + repeated(one("x", "-", "Z"), count: bytes - number.count)
  }

  /// A text that is empty, short, long, or has letters of several bytes.
  private mutating func line() -> String {
    one("", "a", name(), "ä𝄞→ x")
  }

  private mutating func variables(_ count: Int, value: Int) -> [TaskTemplate.Variable] {
    (0..<one(0, 1, count)).map { _ in
      TaskTemplate.Variable(name: name(), value: repeated("v", count: one(0, value)))
    }.sorted { $0.name < $1.name }
  }

  mutating func resources() -> Resources {
    Resources(
      cpuMillis: end(of: 1...Limits.cpuMillis),
      memory: one(0, Limits.leastMemory, Limits.bytes),
      disk: end(of: 0...Limits.bytes)
    )
  }

  private mutating func span(from least: TimeSpan, to most: TimeSpan = Limits.timeLimit) -> TimeSpan {
    one(least, most)
  }

  mutating func template() -> TaskTemplate {
    var template = TaskTemplate(command: ["run", repeated("a", count: one(0, Limits.argumentBytes))])
    template.resources = resources()
    template.memoryLimit = one(nil, template.resources.memory > 0 ? template.resources.memory : nil)
    if template.memoryLimit != nil { template.memoryMax = one(nil, template.resources.memory, Limits.bytes) }
    template.environment = variables(8, value: Limits.argumentBytes)
    template.inheritedEnvironment = variables(8, value: Limits.argumentBytes)
    template.labels = variables(Limits.labels, value: Limits.nameBytes)
    let least = TimeSpan.microseconds(1)
    template.timeLimit = one(nil, span(from: least))
    template.deadline = one(nil, span(from: least))
    template.grace = span(from: .zero, to: Limits.grace)
    template.priority = end(of: Limits.priority)
    template.onNodeLoss = one(.requeue, .wait, .fail)
    template.directory = one(nil, "/" + repeated("d", count: Limits.pathBytes - 1))
    template.retry = RetryRule(
      limit: one(0, Limits.retries),
      delay: span(from: .zero),
      exitCodes: one([], [0, 255]),
      reasons: one([], [.exitCode, .outOfMemory])
    )
    if let limit = template.timeLimit, limit > least {
      template.warning = one(
        nil,
        TimeWarning(signal: 10, before: TimeSpan(microseconds: limit.microseconds - 1))
      )
    }
    template.constraints =
      (0..<one(0, Limits.constraints)).map { _ in
        AttributeConstraint(name(), in: (0..<one(1, 20)).map { _ in name() }, isNegated: one(true, false))
      }.normalised
    template.placement = PlacementRequest(
      rule: one(nil, .spread),
      units: (0..<one(0, Limits.unitKinds)).map {
        CustomResourceAmount("unit\($0 + 10)", end(of: 1...Limits.units))
      },
      isExclusive: one(true, false),
      antiAffinity: one("", repeated("w", count: 64))
    )
    if !template.placement.antiAffinity.isEmpty { template.placement.antiAffinityDomain = one(.node, .rack) }
    template.inputs = (0..<one(0, 30)).map { _ in "set:\(name(250))/\(name(250))" }
    template.outputs = (0..<one(0, 30)).map { _ in name(250) }
    template.checkpoint = one(
      nil,
      CheckpointRule(
        directory: name(250),
        interval: span(from: .seconds(1)),
        warning: one(nil, TimeWarning(signal: 12, before: .milliseconds(999)))
      )
    )
    return template
  }

  /// Creates a job. It may have an array of one task or of `tasks` tasks.
  mutating func job(_ id: String, tasks: UInt32 = 1_000) -> JobSpec {
    var job = JobSpec(
      id: JobID(id),
      name: line(),
      user: line(),
      labels: variables(Limits.labels, value: Limits.nameBytes)
    )
    job.mayWaitForNodes = true
    job.failuresMax = end(of: 0...UInt32.max)
    job.isHeld = one(false, false, true)
    job.isOpen = one(false, false, true)
    job.templates = (0..<one(1, 3)).map { _ in template() }
    for entry in 0..<one(job.templates.count, 4) {
      job.append(
        name: name(),
        template: entry % job.templates.count,
        arguments: (0..<one(0, 2)).map { _ in repeated("b", count: one(0, Limits.argumentBytes)) },
        after: entry > 0 && one(true, false) ? [UInt32(entry - 1)] : []
      )
    }
    if one(true, false) {
      let run = one(
        TaskArray.IndexRun(first: Limits.arrayIndex, count: 1),
        TaskArray.IndexRun(first: 0, step: Limits.arrayIndex / (tasks - 1), count: tasks)
      )
      job.arrays = [TaskArray(entry: 0, runs: [run], parallel: end(of: 0...UInt32.max))]
    }
    return job
  }

  mutating func role() -> RoleChange {
    func quota(_ random: inout Self) -> RoleChange.Quota? {
      var amounts = Resources(cpuMillis: 0, memory: 0, disk: 0)
      amounts.cpuMillis = random.one(0, Limits.cpuMillis, .max)
      amounts.memory = random.one(0, Limits.bytes, .max)
      amounts.disk = random.one(0, Limits.bytes, .max)
      let quotas: [RoleChange.Quota?] = [nil, RoleChange.Quota.none, .amounts(amounts)]
      return quotas[random.one(0, 1, 2)]
    }
    return RoleChange(
      name: one(Role.batchName, "external", name()),
      weight: end(of: RoleChange.weights),
      guarantee: quota(&self),
      limit: quota(&self)
    )
  }

  mutating func policy() -> PolicySetting {
    let factors: [PriorityCriteria.Factor] = [
      .priority, .age, .size, .deadline, .fairShare,
      .label(
        name(),
        PriorityCriteria.LabelValues(
          table: (0..<one(0, 100)).map { _ in name() }.sorted().map {
            .init(word: $0, value: one(-1e9, 1e9))
          },
          otherwise: one(-1e9, 1e9)
        )
      ),
    ]
    let criteria = PriorityCriteria(
      terms: (0..<one(1, PriorityCriteria.termsMax)).map { i in
        PriorityCriteria.WeightedFactor(
          factors[i % factors.count],
          weight: one(-1e9, 0, 1e9),
          per: one(1e-9, 1e9)
        )
      },
      shares: (0..<one(0, 100)).map { _ in name() }.sorted().map { .init(user: $0, share: one(1e-9, 1e9)) }
    )
    let order = one(QueueOrder.fcfs, .priority, .priority, .sjf, .fair)
    return PolicySetting(
      order,
      backfills: one(true, false),
      preempts: order == .priority && one(true, false),
      criteria: one(.plain, criteria),
      placement: one(nil, .spread)
    )
  }
}

/// `String(repeating:count:)` appends each letter on its own, which takes seconds for these lengths.
private func repeated(_ letter: Unicode.Scalar, count: Int) -> String {
  String(decoding: Data(repeating: UInt8(ascii: letter), count: count), as: UTF8.self)
}
