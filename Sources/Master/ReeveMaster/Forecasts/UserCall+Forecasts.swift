import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

// Forecasts of existing jobs, of new ones, and of changed ones. Requests go through the handlers of a copied core.
extension UserCall {
  func forecastJobs(_ request: Reeve_Api_V1_ForecastJobsRequest) async throws
    -> Reeve_Api_V1_ForecastJobsResponse
  {
    let begin = ContinuousClock.now
    let ids = try await cluster.resolve(
      BatchJobMethods.ids(of: .with { $0.jobIds = request.jobIds }, limit: 1_000)
    )
    let names = request.taskIds.isEmpty ? ids.map { _ in "" } : request.taskIds
    guard names.count == ids.count else {
      let problem = "the request has \(ids.count) job IDs, but \(names.count) task IDs"
      throw Refusal(.invalid, field: "task_ids", problem, hint: "send one for each job, or none")
    }
    guard ids.count == 1 || !request.includeSteps && !request.includeAdvice else {
      throw Refusal(.invalid, field: "job_ids", "steps and advice need a single job", hint: "send one ID")
    }
    let selectors = zip(ids, names).map { TaskSelector(job: $0, task: $1.isEmpty ? nil : $1) }
    let advised = request.includeAdvice ? try await cluster.authorize(.manageJob, on: selectors[0]) : nil
    var (forecast, found) = try await sharedForecast(
      of: selectors,
      withSteps: request.includeSteps,
      after: nil
    )
    // A list of a busy cluster always has overdue starts, so only a single one is worth a new forecast.
    if selectors.count == 1, found[selectors[0]]?.isOverdue == true,
      runtime.forecasts.hasSpareCredit(caller.user)
    {
      found = [:]
    }
    // The other jobs are unknown, archived or new.
    for selector in selectors where found[selector] == nil {
      if selector.task != nil { _ = try await tasks(Query.TaskFilter(selector: selector, limit: 1)) }
      if try await job(selector.job).ended != .none { found[selector] = forecast.message(for: []) }
    }
    if case let missing = selectors.filter({ found[$0] == nil }), !missing.isEmpty {
      do {
        let newer = try await sharedForecast(of: missing, withSteps: request.includeSteps, after: begin).1
        found.merge(newer) { $1 }
      } catch let refusal as Refusal where refusal.code == .rateLimited && !found.isEmpty {
        // A list of a busy cluster always has new jobs. They get no time.
      }
    }
    var messages = selectors.map { found[$0] ?? forecast.message(for: nil) }
    for i in messages.indices {
      messages[i].jobID = request.jobIds[i]
      messages[i].taskID = names[i]
    }
    if let advised, messages[0].hasStart {
      (messages[0].advice, messages[0].untriedChangeCount) = try await advice(
        for: advised,
        named: request.jobIds[0]
      )
    }
    return .with { $0.forecasts = messages }
  }

  /// Forecasts a new job. It is read in its turn, so that only one is in memory. `locate` converts its errors.
  func forecast(
    locate: @escaping @Sendable (Refusal) -> Refusal = { $0 },
    of read: @escaping @Sendable () throws -> JobSpec
  ) async throws -> Reeve_Api_V1_Forecast {
    let source: ForecastQueue.Source = { await runtime.forecastSnapshot() }
    return try await runtime.forecasts.run(for: caller.user, from: source) { snapshot, budget in
      var spec = try permit.admit(read())
      var tasks = [TaskRange]()
      if spec.hasFiles { spec.files = JobFiles() }
      do {
        _ = try MasterRuntime.checkedBytes(of: spec)
        let forecast = try ClusterForecast(snapshot, within: budget) { forecaster in
          _ = forecaster.suppose(.callerSeen(caller))
          let event = MasterEvent.submitted(RequestNumber(0), spec, hasRoom: true).limited(to: caller)
          for case .submitted(RequestNumber(0), let result) in try suppose(event, in: forecaster) {
            let job = TaskSelector(job: try result.get().id.qualified(by: spec.user))
            // An addition to an open job is its last part.
            tasks = try forecaster.state.select(job).get().suffix(1)
          }
          return tasks.first.flatMap { forecaster.state.jobs.number(of: $0.first) }
        }
        return forecast.message(for: tasks)
      } catch let refusal as Refusal { throw locate(refusal) }
    }
  }

  private func sharedForecast(
    of selectors: [TaskSelector],
    withSteps: Bool,
    after earliest: ContinuousClock.Instant?
  )
    async throws -> (ClusterForecast, [TaskSelector: Reeve_Api_V1_Forecast])
  {
    let forecast = try await runtime.forecasts.shared(for: caller.user, after: earliest) {
      await runtime.forecastSnapshot(preferring: selectors[0])
    }
    let messages: Result<[TaskSelector: Reeve_Api_V1_Forecast], any Error> = await onThread {
      Result {
        try forecast.state.select(each: Set(selectors)).mapValues { tasks in
          var message = forecast.message(for: tasks)
          if withSteps { message.steps = forecast.steps(ofJobWith: tasks) }
          return message
        }
      }
    }
    return (forecast, try messages.get())
  }

  /// - Returns: also the number of untried changes.
  private func advice(for selector: TaskSelector, named id: String) async throws -> (
    [Reeve_Api_V1_Advice], Int32
  ) {
    let source: ForecastQueue.Source = { await runtime.forecastSnapshot() }
    return try await runtime.forecasts.run(for: caller.user, from: source) { snapshot, budget in
      guard let search = AdviceSearch(for: selector, in: snapshot.state) else { return ([], 0) }
      func start(in forecaster: Forecaster) -> (time: Forecast.Estimate, isFinal: Bool) {
        let isFinal = budget.run(forecaster, share: 0.4) { forecaster.hasStarted(search.task) }
        return (forecaster.result()[search.task]?.start ?? .never, isFinal)
      }
      let unchanged = start(in: Forecaster(snapshot, basis: .likely)).time
      let (found, untriedCount) = search.run(improving: unchanged, at: snapshot.now.wall) { change, horizon in
        guard !budget.isExhausted else { return nil }
        let forecaster = Forecaster(snapshot, basis: .likely, horizon: horizon)
        let scope = TaskSelector(job: selector.job, task: search.scope)
        let effects = forecaster.suppose(
          .ordered(RequestNumber(0), .resize(change), [scope], by: caller.user)
        )
        for case .obeyed(RequestNumber(0), .success(let count)) in effects where count > 0 {
          let (time, isFinal) = start(in: forecaster)
          return isFinal ? time : nil
        }
        return .never
      }
      let target = TaskSelector(job: id, task: search.scope).description.shellWord
      let messages = found.map { advice in
        Reeve_Api_V1_Advice.with {
          $0.change = Reeve_Api_V1_ResourceChange(advice.change)
          $0.taskID = search.scope ?? ""
          $0.command = "reeve resize \(target) \(advice.option)"
          $0.start.likelyTime = Google_Protobuf_Timestamp(advice.start)
        }
      }
      return (messages, Int32(untriedCount))
    }
  }

  /// Passes an event to a copy, with the archived jobs that it needs.
  private func suppose(_ event: MasterEvent, in forecaster: Forecaster) throws -> [MasterEffect] {
    let effects = forecaster.suppose(event)
    for case .lookUp(let number, let keys) in effects {
      let (jobs, isComplete) = try runtime.archive.jobs(matching: keys)
      return try effects + suppose(.lookedUp(number, .success(jobs), isComplete: isComplete), in: forecaster)
    }
    return effects
  }
}

extension Reeve_Api_V1_Forecast {
  /// Whether an old forecast has no start, because its likely time has passed.
  fileprivate var isOverdue: Bool { start.hasNotBeforeTime && start.notBeforeTime == createTime }
}
