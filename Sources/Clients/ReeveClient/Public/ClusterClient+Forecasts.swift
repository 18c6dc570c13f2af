import GRPCCore
public import ReeveAPI
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

extension ClusterClient {
  /// The limit of `ForecastJobs`.
  private static let forecastsPerCall = 1_000
  /// People hardly notice this wait for a forecast.
  package static let briefWait = Duration.milliseconds(500)
  /// The wait of a command that is asked for a forecast. It covers the forecasts of some other users.
  package static let fullWait = Duration.seconds(30)

  /// Says when a job, or its task or array, starts and ends. With `advice`, you also get changes that start it earlier.
  /// - Throws: `not-found` for an unknown job or task, or `denied` for advice on a job that you may not change.
  @concurrent public func forecast(of job: String, task: String = "", advice: Bool = false) async throws
    -> Reeve_Api_V1_Forecast
  {
    var request = Reeve_Api_V1_ForecastJobsRequest()
    request.jobIds = [job]
    request.taskIds = [task]
    request.includeAdvice = advice
    let response = try await call { [request] in try await $0.jobs.forecastJobs(request, options: $0.options)
    }
    return response.forecasts.first ?? Reeve_Api_V1_Forecast()
  }

  /// Says when a job would start and end if you submitted it now. It changes nothing.
  /// - Throws: `invalid` with the wrong field.
  @concurrent public func forecast(submitting spec: Reeve_Api_V1_JobSpec) async throws
    -> Reeve_Api_V1_Forecast
  {
    var spec = spec
    var defaults = spec.defaults
    prepare(&spec.tasks, &defaults)
    spec.defaults = defaults
    let request = Reeve_Api_V1_CreateJobRequest.with { $0.spec = spec }
    return try await call { try await $0.jobs.forecastNewJob(request, options: $0.options) }
  }

  /// Returns the forecasts of the first targets, as far as they arrive in time. An empty task is the whole job.
  ///
  /// Commands are useful without a forecast, so this doesn't fail, and waits for no master.
  @concurrent package func availableForecasts(
    of targets: [(job: String, task: String)],
    within limit: Duration = ClusterClient.briefWait
  ) async -> [Reeve_Api_V1_Forecast] {
    let deadline = ContinuousClock.now + limit
    var forecasts: [Reeve_Api_V1_Forecast] = []
    while forecasts.count < targets.count, let services = connection.openServices, .now < deadline {
      let page = targets[forecasts.count...].prefix(Self.forecastsPerCall)
      var request = Reeve_Api_V1_ForecastJobsRequest()
      var options = services.options
      request.jobIds = page.map(\.job)
      request.taskIds = page.map(\.task)
      options.timeout = max(.milliseconds(1), ContinuousClock.now.duration(to: deadline))
      do { forecasts += try await services.jobs.forecastJobs(request, options: options).forecasts } catch {
        guard let refusal = Refusal(error), refusal.code == .rateLimited,
          case let retry = ContinuousClock.now + .milliseconds(refusal.retryMillis), retry < deadline,
          (try? await Task.sleep(until: retry)) != nil
        else { break }
      }
    }
    return forecasts
  }
}
