import ReeveModel

/// Looks up details of the tasks in one answer. Values that neighbouring tasks share are looked up once.
struct DetailLookup {
  private var referredValues = ReferredValues()
  private var failureOrigins = FailureOrigins()
  /// The work for the last task.
  private(set) var steps = 0

  /// Replaces placeholders, and finds out why the task never ran. All other values must be there.
  ///
  /// The core doesn't know the attempts of ended tasks. Their `%{attempt}` is replaced by the runtime.
  mutating func complete(
    _ view: inout TaskView,
    _ taskIndex: Int,
    of number: JobNumber,
    in state: ClusterState
  ) {
    guard var details = view.details else { return }
    let spec = state.jobs[number].spec
    let layout = state.jobs[number].layout
    details.value = spec.arrayValue(at: taskIndex, layout)
    details.units = state.unitGrants[view.number]?.units ?? []
    let head = state.jobs[number].head
    details.serial =
      state.jobs[number].numbersTasks ? state.jobs[number].serial(at: taskIndex) : state.jobs[head].serial
    details.notes = spec.notes
    details.notes.comment = state.jobs[head].spec.notes.comment
    let placeholders = Placeholders(
      job: spec.id,
      task: view.name,
      attempt: view.attempt,
      index: view.index,
      value: details.value,
      // Values that aren't set yet, or no longer kept, have a problem instead.
      outputs: referredValues.values(of: taskIndex, in: number, state).filter(\.problem.isEmpty)
        + state.slurmNumbers(of: taskIndex, in: number)
    )
    steps =
      referredValues.takeSteps() + 4 * (details.command.byteCount + JobSpec.bytesMax(of: details.environment))
    steps += placeholders.steps
    details.command = placeholders.expand(all: details.command)
    details.environment = placeholders.expand(variables: details.environment)
    if view.isSkipped, view.state == .failed {
      details.failedDependency = failureOrigins.origin(of: taskIndex, in: number, state)
    }
    if state.jobs[number].unstartedEnds[taskIndex]?.reason == .dataMissing {
      details.end = TaskEnd.Detail(message: state.powerCutMessage(of: taskIndex, in: number))
    }
    view.details = details
  }
}
