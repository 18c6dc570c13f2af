import ReeveCore
import ReeveModel
import ReeveTestSupport

/// The smallest master that follows the protocol with racks.
///
/// Each task must end once. A new attempt starts only after the rack has reported that the old one is over.
struct FakeMaster {
  /// The current attempt of each task that has not ended.
  private(set) var current: [TaskNumber: AttemptID] = [:]
  private(set) var ended: [TaskNumber: TaskEnd] = [:]
  private(set) var lastRegistration: RackReport?
  private(set) var lost = 0
  private(set) var returned = 0
  private var assigned: UInt64 = 0
  private var batch: UInt64 = 0
  private let tasks: Int
  private var commands = RackCommands()

  init(tasks: Int) { self.tasks = tasks }

  var isDone: Bool { ended.count == tasks }

  /// Templates of one, two and three cores. The last one has a time limit.
  static let templates = (1...3).map { n in
    TaskTemplate.needing(.cores(n), timeLimit: n == 3 ? .seconds(20) : nil).numbered(
      TemplateNumber(UInt32(n))
    )
  }

  /// Returns the commands after a registration: new attempts of all tasks that it lacks, and kills of old
  /// attempts.
  mutating func heard(registration: RackReport) -> RackCommands {
    commands = RackCommands()
    lastRegistration = registration
    batch = 0
    for template in Self.templates { commands.launches.carry(template) }
    commands.shapes = RackCommands.ask([.cores(1), .cores(2), .cores(3)]).shapes
    let there = Set(registration.waiting.map(\.attempt) + registration.started.map(\.attempt))
    recordReport(registration)
    for task in (1...UInt64(tasks)).map({ TaskNumber($0) }) where ended[task] == nil {
      if let attempt = current[task], there.contains(attempt) { continue }
      assign(task)
    }
    for name in registration.waiting where current[name.task] != name.attempt { kill(name.attempt) }
    return takeCommands()
  }

  mutating func heard(report: RackReport) -> RackCommands {
    commands = RackCommands()
    recordReport(report)
    return takeCommands()
  }

  func recall() -> RackCommands { .recall(3, of: 1) }

  private mutating func recordReport(_ report: RackReport) {
    for start in report.started where current[start.task] != start.attempt { kill(start.attempt) }
    for end in report.ends {
      commands.acknowledged.append(end.attempt)
      guard current[end.task] == end.attempt else { continue }
      current[end.task] = nil
      if end.reason == .cancelled { assign(end.task) } else { ended[end.task] = end }
    }
    for name in report.returned where current[name.task] == name.attempt {
      returned += 1
      assign(name.task)
    }
    for name in report.lost.map(\.name) where current[name.task] == name.attempt {
      lost += 1
      assign(name.task)
    }
  }

  private mutating func kill(_ attempt: AttemptID) {
    commands.kills.append(KillCommand(attempt: attempt, reason: .cancelled))
  }

  private mutating func assign(_ task: TaskNumber) {
    assigned += 1
    let attempt = AttemptID(assigned)
    current[task] = attempt
    commands.launches.launches.append(
      LaunchBatch.Launch(
        attempt: attempt,
        task: task,
        template: TemplateNumber(UInt32(task.rawValue % 3 + 1))
      )
    )
    commands.launches.names.append("\(task)")
    commands.launches.arguments.append([])
  }

  private mutating func takeCommands() -> RackCommands {
    if !commands.launches.isEmpty {
      batch += 1
      commands.batch = batch
    }
    return commands
  }
}
