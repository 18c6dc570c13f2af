import Foundation
import GRPCCore
public import ReeveAPI
import ReeveModel
import SwiftProtobuf
import Synchronization

extension ClusterClient {
  /// Returns a task with its details. `details.results` has the values of `reeve task output`.
  /// - Throws: `not-found` for an unknown job or task, or `invalid` if the ID names several tasks.
  @concurrent public func task(_ id: String, in job: String) async throws -> Reeve_Api_V1_Task {
    let request = Reeve_Api_V1_GetTaskRequest.with {
      $0.jobID = job
      $0.taskID = id
    }
    return try await call { try await $0.tasks.getTask(request, options: $0.options) }
  }

  /// Returns the tasks of a job that are in one of `states`, or all of them.
  /// - Throws: `not-found` for an unknown job.
  @concurrent public func tasks(
    of job: String,
    states: [Reeve_Api_V1_TaskState] = []
  ) async throws -> [Reeve_Api_V1_Task] {
    try await tasks(
      .with {
        $0.jobID = job
        $0.states = states
      }
    )
  }

  /// Returns all pages of the tasks that match a filter.
  /// - Throws: `invalid` with the wrong field of the filter, or `not-found` for an unknown job.
  @concurrent public func tasks(_ filter: Reeve_Api_V1_ListTasksRequest) async throws -> [Reeve_Api_V1_Task] {
    try await allPages { token, services in
      var request = filter
      request.pageToken = token
      let page = try await services.tasks.listTasks(request, options: services.options)
      return (page.tasks, page.nextPageToken)
    }
  }

  /// Returns short records of the tasks of many jobs, including archived ones.
  /// - Parameters:
  ///   - filter: The jobs to list.
  ///   - onWarning: Learns that jobs may be missing. `nil`: warnings go to standard error.
  /// - Returns: The records, in no particular order.
  /// - Throws: `invalid` with the wrong field of the filter.
  @concurrent public func records(
    _ filter: Reeve_Api_V1_StreamRecordsRequest,
    onWarning: (@Sendable (String) -> Void)? = nil
  ) async throws -> [Reeve_Api_V1_JobRecord] {
    try await call { services in
      try await services.tasks.streamRecords(filter, options: services.options) { response in
        var records: [Reeve_Api_V1_JobRecord] = []
        for try await message in response.messages {
          records += message.records
          self.report(message.warnings, to: onWarning)
        }
        return records
      }
    }
  }

  /// Reports each task of a job now and after each change of its state, until the job has ended.
  ///
  /// After an outage, all tasks are reported again.
  /// - Throws: `not-found` for an unknown job, and the errors of `onChange`.
  @concurrent public func watchTasks(
    of job: String,
    onChange: @escaping @Sendable (Reeve_Api_V1_Task) async throws -> Void
  ) async throws {
    _ = try await stream { services, onResponse -> Bool? in
      try await services.tasks.watchTasks(.with { $0.jobID = job }, options: services.options) { response in
        for try await batch in response.messages {
          onResponse()
          for task in batch.tasks { try await onChange(task) }
        }
        return true
      }
    }
  }

  /// Says why a task waits.
  /// - Throws: `not-found` for an unknown job or task, or `invalid` if the ID names several tasks.
  @concurrent public func explain(_ task: String, in job: String) async throws -> Reeve_Api_V1_Explanation {
    let request = Reeve_Api_V1_ExplainTaskRequest.with {
      $0.jobID = job
      $0.taskID = task
    }
    return try await call { try await $0.tasks.explainTask(request, options: $0.options) }
  }

  /// Returns all nodes.
  /// - Throws: `unavailable` if no master answers within the outage limit.
  @concurrent public func nodes() async throws -> [Reeve_Api_V1_Node] {
    try await allPages { token, services in
      let page = try await services.nodes.listNodes(
        .with {
          $0.pageToken = token
          $0.pageSize = .max
        },
        options: services.options
      )
      return (page.nodes, page.nextPageToken)
    }
  }

  /// Reads the output of a task in pieces. No byte is reported twice, even after an outage.
  /// - Parameters:
  ///   - task: The ID of one task.
  ///   - job: The ID of its job.
  ///   - stream: The stream to read. `.unspecified`: both.
  ///   - follow: Whether to wait for new output until the task has ended.
  ///   - onOutput: Gets each piece with its stream and attempt.
  /// - Returns: The last message. It has the task, and a `warning` if output is missing.
  /// - Throws: `not-found` for an unknown task, and the errors of `onOutput`.
  @discardableResult
  @concurrent public func logs(
    of task: String,
    in job: String,
    stream: Reeve_Api_V1_LogStream = .unspecified,
    follow: Bool = false,
    onOutput: @escaping @Sendable (Reeve_Api_V1_StreamLogsResponse) async throws -> Void
  ) async throws -> Reeve_Api_V1_StreamLogsResponse {
    let request = Reeve_Api_V1_StreamLogsRequest.with {
      $0.jobID = job
      $0.taskID = task
      $0.stream = stream
      $0.follow = follow
    }
    let positions = LogPositions()
    return try await self.stream { services, onResponse in
      try await services.tasks.streamLogs(request, options: services.options) { response in
        var last: Reeve_Api_V1_StreamLogsResponse?
        for try await piece in response.messages {
          onResponse()
          if let unreadPiece = positions.unread(of: piece) { try await onOutput(unreadPiece) }
          if piece.hasTask { last = piece }
        }
        return last
      }
    }
  }

  /// Returns the output that a task has written so far, as UTF-8.
  /// - Throws: `unavailable` if a part of it is missing. `logs` reads the remaining part.
  @concurrent public func output(
    of task: String,
    in job: String,
    stream: Reeve_Api_V1_LogStream = .stdout
  ) async throws -> String {
    let bytes = Mutex(Data())
    let last = try await logs(of: task, in: job, stream: stream) { piece in
      bytes.withLock { $0 += piece.data }
    }
    guard last.warning.isEmpty else { throw ClusterError(Refusal(.unavailable, last.warning)) }
    return bytes.withLock { String(decoding: $0, as: UTF8.self) }
  }
}

/// The end of the reported bytes, for each attempt and stream of a task.
private final class LogPositions: Sendable {
  private let ends = Mutex<[String: Int64]>([:])

  /// Returns the part of a piece that hasn't been reported. `nil`: there is none.
  func unread(of piece: Reeve_Api_V1_StreamLogsResponse) -> Reeve_Api_V1_StreamLogsResponse? {
    ends.withLock { ends in
      let key = "\(piece.attemptID) \(piece.stream)"
      let start = max(piece.offset, ends[key] ?? 0)
      let end = piece.offset + Int64(piece.data.count)
      guard start < end else { return nil }
      ends[key] = end
      var unreadPiece = piece
      unreadPiece.offset = start
      unreadPiece.data = Data(piece.data.suffix(Int(end - start)))
      return unreadPiece
    }
  }
}
