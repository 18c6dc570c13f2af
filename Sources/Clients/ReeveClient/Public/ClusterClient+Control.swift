import GRPCCore
public import ReeveAPI
import SwiftProtobuf

// Each method applies to the tasks of a job, or to the one that `task` names. It returns their number.
extension ClusterClient {
  /// Stops running tasks, and queues them again. This uses no retry.
  /// - Throws: `not-found` for an unknown job or task, or `denied` if you may not change it.
  @discardableResult
  @concurrent public func requeue(_ job: String, task: String = "") async throws -> Int {
    let request = Reeve_Api_V1_RequeueTasksRequest.with { $0.selectors = Self.selectors(job, task) }
    return Int(try await call { try await $0.tasks.requeueTasks(request, options: $0.options) }.changedCount)
  }

  /// Sends a signal such as `USR1` to running tasks.
  /// - Throws: `not-found` for an unknown job or task, or `denied` if you may not change it.
  @discardableResult
  @concurrent public func signal(
    _ job: String,
    task: String = "",
    with signal: String,
    to target: Reeve_Api_V1_SignalTarget = .command
  ) async throws -> Int {
    let request = Reeve_Api_V1_SignalTasksRequest.with {
      $0.selectors = Self.selectors(job, task)
      $0.signal = signal
      $0.target = target
    }
    return Int(try await call { try await $0.tasks.signalTasks(request, options: $0.options) }.changedCount)
  }

  private static func selectors(_ job: String, _ task: String) -> [Reeve_Api_V1_TaskSelector] {
    [
      .with {
        $0.jobID = job
        $0.taskID = task
      }
    ]
  }
}
