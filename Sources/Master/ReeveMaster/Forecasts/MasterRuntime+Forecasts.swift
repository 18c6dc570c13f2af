import ReeveCore
import ReeveModel
import ReeveRuntime

extension MasterRuntime {
  /// Racks and nodes register with a new leader within this time.
  private static let registrationTime = Duration.seconds(5)
  /// Only nodes know the progress of tasks, and each of them takes a call.
  private static let progressTasksMax = 32

  /// Copies the core, and adds the progress of some running tasks: first the selected ones, then the oldest.
  @concurrent func forecastSnapshot(preferring selector: TaskSelector? = nil) async -> ForecastSnapshot {
    var snapshot = await loop.read { ForecastSnapshot($0, at: $1) }
    while !snapshot.isComplete, created.duration(to: .now) < Self.registrationTime, !Task.isCancelled {
      try? await Task.sleep(for: .milliseconds(100))
      snapshot = await loop.read { ForecastSnapshot($0, at: $1) }
    }
    let state = snapshot.state
    let running: [(key: TaskNumber, value: ActiveTask)] = await onThread {
      let preferred = selector.flatMap { try? state.select($0).get().first }
      func order(_ task: TaskNumber, _ attempt: ActiveTask) -> WallTime {
        if let preferred, preferred.first <= task, task < preferred.end { .none } else { attempt.started }
      }
      let started = state.active.lazy.filter { $0.value.hasStarted }
      return Array(
        started.sorted { order($0.key, $0.value) < order($1.key, $1.value) }.prefix(Self.progressTasksMax)
      )
    }
    let attempts = Dictionary(grouping: running.map(\.value)) { state.registry[$0.node].name }
    let usage = await readUse(of: attempts.mapValues { $0.map(\.attempt) }, within: .milliseconds(250))
    for (task, active) in running {
      snapshot.reportedProgress[task] = usage[active.attempt]?.live.progress?.fraction
    }
    return snapshot
  }
}
