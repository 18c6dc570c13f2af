import ReeveModel

/// Gives the launches of each user at most about a quarter of a core's time.
///
/// A `WorkBudget` bounds one launch. Without pauses, many of them would still stall master, racks and agents.
struct LaunchPacer: Sendable {
  private struct Account: Sendable {
    var work = RateLimit(burst: .milliseconds(250))
    /// It outlasts pauses, so that the tasks of an array share their look-ups.
    var values = ReferredValues()
  }

  private var accounts: [UserNumber: Account] = [:]

  private static let stepsPerMicrosecond = 64
  /// Only a launch on very many nodes costs more, and these share its work.
  private static let pauseMax = TimeSpan.seconds(10)

  /// The time at which the owner of a job may launch tasks again. `nil`: now.
  func pauseEnd(for job: JobNumber, in jobs: JobTable, at now: Instant) -> Instant? {
    guard !accounts.isEmpty, let end = accounts[jobs.user(of: job)]?.work.debtEnd else { return nil }
    return end > now ? end : nil
  }

  mutating func charge(_ steps: Int, to user: UserNumber, at now: Instant) {
    let cost = TimeSpan.microseconds(Int64(steps / Self.stepsPerMicrosecond))
    _ = accounts[user, default: Account()].work.charge(cost, at: now, longest: Self.pauseMax)
  }

  /// Looks up the values of a launch, and charges its owner for the launch on a number of nodes.
  mutating func lookUp(
    _ taskIndex: Int,
    in job: JobNumber,
    nodes: Int = 1,
    _ state: ClusterState,
    at now: Instant
  ) -> LaunchLookup {
    guard state.jobs[job].isPaced else {
      var lookup = ReferredValues()
      return lookup.lookUpLaunch(of: taskIndex, in: job, state)
    }
    let user = state.jobs.user(of: job)
    // Until all dependencies have ended, their values can change.
    let isFinal = state.isReady(taskIndex, of: job)
    var lookup = (isFinal ? accounts[user]?.values : nil) ?? ReferredValues()
    let launch = lookup.lookUpLaunch(of: taskIndex, in: job, state)
    charge(
      lookup.takeSteps() + nodes * state.launchSteps(of: taskIndex, in: job, values: launch.values),
      to: user,
      at: now
    )
    if isFinal { accounts[user]?.values = lookup }
    return launch
  }

  /// Collects the versions of a task's inputs. Like a look-up, this is free if the job's launches are cheap.
  mutating func versions(
    of files: [NumberedTask<WrittenFile>],
    readBy task: TaskNumber,
    _ state: ClusterState,
    at now: Instant
  ) -> ReadVersions {
    let versions = ReadVersions(of: task, files: files, in: state)
    let job = state.jobs.job(of: task)
    if state.jobs[job].isPaced { charge(versions.steps, to: state.jobs.user(of: job), at: now) }
    return versions
  }

  /// Drops all look-ups, because ended tasks run again.
  mutating func forgetValues() { accounts = accounts.mapValues { Account(work: $0.work) } }

  mutating func removePaidAccounts(at now: Instant) {
    if !accounts.isEmpty { accounts = accounts.filter { $0.value.work.paidOff > now } }
  }
}

extension ClusterState {
  fileprivate func launchSteps(of taskIndex: Int, in job: JobNumber, values: [ReferredOutput]) -> Int {
    var steps = 0
    var valueBytes = jobs[job].spec.arrayValue(at: taskIndex, jobs[job].layout)?.utf8.count ?? 0
    for output in values {
      let bytes = output.value.utf8
      steps += WorkBudget.itemSteps + bytes.count
      if output.name == InputBinding.key {
        steps += LaunchCost.fileSteps * bytes.count { $0 == UInt8(ascii: "\n") } + 4 * bytes.count
      } else {
        valueBytes = max(valueBytes, bytes.count)
      }
    }
    let cost = LaunchCost(of: templates[jobs.template(at: taskIndex, of: job).index])
    return steps
      + cost.steps(ofEntry: jobs[job].layout.entry(at: taskIndex), in: jobs[job].spec, valueBytes: valueBytes)
  }
}
