import Logging
import ReeveCore
import ReeveModel
import ReeveOutput
import ReeveReplication
import ReeveRuntime

// Adds data that the core doesn't keep, such as the results of tasks.
extension MasterRuntime {
  /// Fills in how tasks ended. The data comes from the disk, and the core isn't involved.
  func complete(_ answer: Answer) -> Answer {
    switch answer {
    case .tasks(var views, let next):
      complete(&views)
      return .tasks(views, next: next)
    case .explained(var explanation):
      explanation.task = complete(explanation.task)
      if explanation.code == .ended { explanation.sentence = explanation.task.sentenceOfEnd }
      explanation.sentence = ([explanation.sentence] + (storage?.sentences(about: explanation.task) ?? []))
        .joined(separator: " ")
      explanation.task.details = nil
      return .explained(explanation)
    case .fileNeeds(let needs):
      do throws(Refusal) { return .fileNeeds(try archive.complete(needs)) } catch { return .refused(error) }
    case .pools(let view): return .pools(complete(view))
    default: return answer
    }
  }

  func complete(_ view: TaskView) -> TaskView {
    var views = [view]
    complete(&views)
    return views[0]
  }

  /// Adds the message of a failure, and a result that the framework has acknowledged before.
  func complete(_ update: TaskUpdate) -> TaskUpdate {
    guard let number = update.resultNumber, let state = update.state else { return update }
    var view = TaskView(number: number, name: update.task, job: JobID(""), state: state)
    view.reason = update.reason
    view.status = update.status
    view.attempt = update.attempt
    view.node = update.node
    if state != .succeeded {
      view.details = TaskView.Details(command: [], environment: [], after: [], end: nil)
    }
    // After a retry by a user, the history can have a later result.
    let stored = complete(view)
    let isSameAttempt = view.attempt == AttemptID.none || view.attempt == stored.attempt
    if isSameAttempt, stored.reason.outcome == state { view = stored }
    var update = update
    update.reason = view.reason
    update.status = view.status
    update.attempt = view.attempt
    update.node = view.node
    // The first node of a gang needn't be the cause, so the message names none.
    view.node = ""
    if state != .succeeded { update.message = view.sentenceOfEnd }
    return update
  }

  private func complete(_ views: inout [TaskView]) {
    do {
      try history.fill(&views)
      commitTimes.fill(&views)
      for i in views.indices where views[i].details != nil { try completeDetails(of: &views[i]) }
    } catch {
      log.error("task history not readable", metadata: ["tasks": "\(views.count)", "reason": "\(error)"])
    }
  }

  /// Adds to the message why the task never ran, or how to write a shell command.
  private func completeDetails(of view: inout TaskView) throws {
    view.nameAttempt()
    if let dependency = view.details?.failedDependency.take() {
      var dependencyViews = [TaskView(dependency, of: view.job)]
      try history.fill(&dependencyViews)
      view.details?.end = TaskEnd.Detail(
        message: "not run: \(dependencyViews[0].name) \(dependencyViews[0].outcome)"
      )
    }
    if let hint = view.shellHint, let message = view.details?.end?.message {
      view.details?.end?.message = "\(message) \(hint)"
    }
  }

  /// Adds the owners of archived jobs to the core's answer to `ownersWanted`.
  func owners(of jobs: [JobID], inCore answer: Answer) -> [JobID: [String]] {
    guard case .jobs(let found, _) = answer else { return [:] }
    var owners = Dictionary(found.map { ($0.id, [$0.user]) }, uniquingKeysWith: +)
    for id in jobs where !id.isNumber || owners[id] == nil {
      for user in (try? archive.owners(of: id)) ?? [] where owners[id]?.contains(user) != true {
        owners[id, default: []].append(user)
      }
    }
    return owners
  }

  /// Whether a node is lost or was removed, so that it doesn't help to wait for it.
  func isGone(node name: String) async -> Bool {
    guard !name.isEmpty, case .nodes(let nodes) = await queryCore(answers, { .asked($0, .nodes) }).value
    else {
      return false
    }
    return nodes.first { $0.status.name == name }.map { $0.status.state == .lost } ?? true
  }

  /// The nodes that aren't lost, by name.
  func livingNodes() async -> [String: NodeStatus] {
    guard case .nodes(let nodes) = await queryCore(answers, { .asked($0, .nodes) }).value else { return [:] }
    return Dictionary(
      nodes.filter { $0.status.state != .lost }.map { ($0.status.name, $0.status) },
      uniquingKeysWith: { first, _ in first }
    )
  }
}

extension TaskView {
  /// Creates a view without its result, unless the dependency never ran.
  fileprivate init(_ dependency: FailedDependency, of job: JobID) {
    self.init(number: dependency.number, name: dependency.name, job: job, state: dependency.state)
    guard dependency.reason != .none else { return }
    reason = dependency.reason
    ended = WallTime(microseconds: 1)
  }

  /// Replaces `%{attempt}` in the command of an ended task. The core has replaced all other placeholders.
  fileprivate mutating func nameAttempt() {
    guard state.isTerminal, attempt != .none, var details else { return }
    details.command = details.command.map { $0.replacing("%{attempt}", with: "\(attempt)") }
    for i in details.environment.indices {
      details.environment[i].value.replace("%{attempt}", with: "\(attempt)")
    }
    self.details = details
  }

  /// A sentence for users about how the task ended.
  fileprivate var sentenceOfEnd: String {
    let message = details?.end?.message ?? ""
    let lastLine = TailText.lastLine(of: details?.end?.stderrTail ?? [])
    let failure = [
      sentenceOfFailure, message, failureHint ?? "",
      lastLine.isEmpty ? "" : "Last line of stderr: \(lastLine)",
    ]
    return switch state {
    case .succeeded: "The task completed\(locationWords)."
    case .cancelled:
      "The task was cancelled\(reason == .jobStopped ? " because too many tasks of its job failed" : "")."
    case .skipped: "The task wasn't needed, because it only runs after a failure that didn't happen."
    case .failed where isSkipped:
      "The task was \(message.isEmpty ? "not run: a dependency failed" : message)."
    default: failure.filter { !$0.isEmpty }.joined(separator: " ")
    }
  }
}
