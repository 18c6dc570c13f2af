import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import SwiftProtobuf

/// The likely and the late forecast of one state. Its messages name only tasks and nodes, which every user can list.
struct ClusterForecast: Sendable {
  let state: ClusterState
  private let likely: Forecast
  /// `nil`: the first run has used up the budget.
  private let late: Forecast?
  /// The time since the snapshot, if the forecast is used again.
  var age = Duration.zero

  /// Clients show a time as "now" if it is at most this far away. Only a forecast of at most this age may say that.
  private static let present = Duration.seconds(2)

  /// `prepare` changes the copy before each run. If it returns a job, the run ends with that job.
  init(
    _ snapshot: ForecastSnapshot,
    within budget: ForecastBudget,
    prepare: (Forecaster) throws -> JobNumber?
  ) throws {
    func run(_ basis: Forecaster.Basis) throws -> (forecast: Forecast, followsLimits: Bool) {
      let forecaster = Forecaster(snapshot, basis: basis)
      let job = try prepare(forecaster)
      budget.run(forecaster, share: forecaster.followsLimits ? 1 : 0.6) {
        job.map { forecaster.state.jobs.counts(of: $0).unfinished == 0 } ?? false
      }
      return (forecaster.result(), forecaster.followsLimits)
    }
    let first = try run(.likely)
    state = snapshot.state
    likely = first.forecast
    late = first.followsLimits ? first.forecast : budget.isExhausted ? nil : try run(.limits).forecast
  }

  /// `nil`: the tasks are newer than this forecast.
  func message(for tasks: [TaskRange]?) -> Reeve_Api_V1_Forecast {
    var message = Reeve_Api_V1_Forecast()
    message.createTime = Google_Protobuf_Timestamp(likely.made)
    guard let tasks else {
      message.start = time(.notBefore(likely.made), late: nil)
      message.end = message.start
      return message
    }
    if let (start, nodes) = likely.nextStart(of: tasks) {
      message.start = time(start, late: late?.nextStart(of: tasks)?.start)
      message.nodes = nodes.map { state.registry[$0].name }.sorted { ($0.count, $0) < ($1.count, $1) }
    }
    if let span = likely[tasks] { message.end = time(span.end, late: late?[tasks]?.end) }
    return message
  }

  /// The unfinished steps of the job with these tasks, named as in its timeline.
  func steps(ofJobWith tasks: [TaskRange]) -> [Reeve_Api_V1_Forecast] {
    guard let first = tasks.first, let part = state.jobs.number(of: first.first) else { return [] }
    var steps = RowNames()
    var tasksByStep = [Int: [TaskRange]]()
    for job in state.jobs.parts(of: state.jobs[part].head).map({ state.jobs[$0] }) {
      for entry in 0..<job.spec.entryCount {
        let indices = job.layout.indices(ofEntry: entry)
        let step = steps.index(
          ofEntry: job.spec.taskNames[entry],
          isArray: job.layout.array(ofEntry: entry) != nil
        )
        let range = TaskRange(first: job.task(indices.lowerBound), count: UInt32(indices.count))
        tasksByStep[step, default: []].append(range, joining: true)
      }
    }
    return steps.names.enumerated().compactMap { index, name in
      var step = message(for: tasksByStep[index])
      step.taskID = name
      step.nodes = []
      return step.hasEnd ? step : nil
    }
  }

  private func isOverdue(_ time: WallTime) -> Bool {
    age > Self.present && .microseconds(time.microseconds - likely.made.microseconds) < age + Self.present
  }

  private func time(_ estimate: Forecast.Estimate, late: Forecast.Estimate?) -> Reeve_Api_V1_ForecastTime {
    var message = Reeve_Api_V1_ForecastTime()
    switch estimate {
    case .at(let time) where isOverdue(time):
      // The event may have happened, or the forecast was wrong. It can't tell.
      return self.time(.notBefore(likely.made), late: nil)
    case .at(let time):
      message.likelyTime = Google_Protobuf_Timestamp(time)
      if case .at(let time) = late { message.lateTime = Google_Protobuf_Timestamp(time) }
    case .notBefore(let time):
      message.obstacle = .horizon
      message.notBeforeTime = Google_Protobuf_Timestamp(time)
    case .unknown(let task):
      message.obstacle = .unknownRunTime
      if state.jobs.number(of: task) != nil { message.blockingTask = state.fullName(of: task) }
    case .never: message.obstacle = .needsChange
    }
    return message
  }
}
