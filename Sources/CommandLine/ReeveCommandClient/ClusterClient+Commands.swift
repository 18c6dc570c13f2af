import GRPCCore
package import ReeveAPI
package import ReeveClient
package import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

/// A change of selected tasks.
package enum TaskChange: Sendable {
  case cancel, hold, release, requeue
  case signal(String, Reeve_Api_V1_SignalTarget)
  case priority(Int32)
  case retry(alsoCancelled: Bool, alsoCompleted: Bool, change: ResourceChange)
}

extension ClusterClient {
  /// The command line's names for fields of the public API.
  private static let argumentsByField = [
    "job_id": "job", "job_ids": "job", "task_id": "task", "attempt_id": "attempt", "memory_bytes": "memory",
    "disk_bytes": "disk", "framework_id": "framework", "token_id": "id", "selectors": "what",
    "selectors.job_id": "job", "selectors.task_id": "task", "selectors.user": "user",
    "selector.job_id": "job", "selector.task_id": "task", "change.cpus": "cpus",
    "change.memory_bytes": "memory", "change.nodes": "nodes", "change.dropped_constraint": "constraint",
    "change.disk_bytes": "disk", "change.time_limit": "time",
    "selector.user": "user", "selector.state": "state", "selector.label": "label",
    "limits.resources": "--limit", "limits.roles": "--roles", "limits.max_priority": "--max-priority",
    "limits.max_pending_tasks": "--max-pending", "limits.max_requests_per_second": "--max-requests",
    "limits.max_stored_bytes": "--max-stored", "limits.max_archived_bytes": "--max-archived",
    "limits.default_time_limit": "--default-time", "limits.max_time_limit": "--max-time",
    "limits.default_memory_bytes": "--default-memory",
  ]

  /// Replaces the field of a request by the argument of the command line.
  package static func namingArgument(_ refusal: Refusal) -> Refusal {
    refusal.withField(from: argumentsByField)
  }

  /// Creates a client whose calls throw a `Refusal` that names an argument of the command line.
  package convenience init(_ connection: ReeveClient) {
    self.init(connection) { ClusterClient.namingArgument($0) }
  }

  package convenience init(_ cluster: ClusterAddress) { self.init(ReeveClient(cluster)) }

  /// Runs `body` with a client, and closes its connection afterwards.
  @concurrent package static func with<R: Sendable>(
    _ cluster: ClusterAddress,
    outagePolicy: OutagePolicy = OutagePolicy(limit: OutagePolicy.usualLimit),
    body: @Sendable (ClusterClient) async throws -> R
  ) async throws -> R {
    let client = ClusterClient(ReeveClient(cluster, outagePolicy: outagePolicy))
    defer { client.close() }
    return try await body(client)
  }

  /// Calls a method that changes the cluster. If the leader itself answers `unavailable`, that is no outage.
  /// - Parameters:
  ///   - fields: The command's own names for fields of the request.
  ///   - body: The call.
  /// - Returns: The response.
  /// - Throws: `Refusal`.
  @discardableResult
  @concurrent package func change<Response: Sendable>(
    fields: [String: String] = [:],
    _ body: @escaping @Sendable (Services) async throws -> Response
  ) async throws -> Response {
    try await call { services -> Result<Response, Refusal> in
      do { return .success(try await body(services)) } catch let error as RPCError {
        let isAnswered = error.metadata.contains { $0.key == "reeve-answered" }
        guard let refusal = Refusal(status: error), refusal.code != .rateLimited,
          isAnswered || refusal.code != .unavailable
        else {
          throw error
        }
        return .failure(ClusterClient.namingArgument(refusal.withField(from: fields)))
      }
    }.get()
  }

  /// - Returns: The number of changed tasks.
  @concurrent package func apply(_ taskChange: TaskChange, to selectors: [TaskSelector]) async throws -> Int {
    for selector in selectors { try selector.validateNamed() }
    let messages = selectors.map { Reeve_Api_V1_TaskSelector($0) }
    let response = try await change { services -> Reeve_Api_V1_ChangeTasksResponse in
      let tasks = services.tasks
      let options = services.options
      switch taskChange {
      case .cancel: return try await tasks.cancelTasks(.with { $0.selectors = messages }, options: options)
      case .hold: return try await tasks.holdTasks(.with { $0.selectors = messages }, options: options)
      case .release: return try await tasks.releaseTasks(.with { $0.selectors = messages }, options: options)
      case .requeue: return try await tasks.requeueTasks(.with { $0.selectors = messages }, options: options)
      case .signal(let signal, let target):
        return try await tasks.signalTasks(
          .with {
            $0.selectors = messages
            $0.signal = signal
            $0.target = target
          },
          options: options
        )
      case .priority(let priority):
        return try await tasks.updateTasks(
          .with {
            $0.selectors = messages
            $0.priority = priority
          },
          options: options
        )
      case .retry(let alsoCancelled, let alsoCompleted, let size):
        return try await tasks.retryTasks(
          .with {
            $0.selectors = messages
            $0.includeCancelled = alsoCancelled
            $0.includeCompleted = alsoCompleted
            $0.change = Reeve_Api_V1_ResourceChange(size)
          },
          options: options
        )
      }
    }
    return Int(response.changedCount)
  }

  @concurrent package func resize(_ selector: TaskSelector, by size: ResourceChange) async throws
    -> Reeve_Api_V1_ResizeTasksResponse
  {
    try selector.validateNamed()
    let request = Reeve_Api_V1_ResizeTasksRequest.with {
      $0.selector = Reeve_Api_V1_TaskSelector(selector)
      $0.change = Reeve_Api_V1_ResourceChange(size)
    }
    return try await change {
      try await $0.tasks.resizeTasks(request, options: $0.options)
    }
  }

  /// - Returns: The new policy.
  @concurrent package func updatePolicy(_ policy: Reeve_Api_V1_Policy) async throws -> Reeve_Api_V1_Policy {
    try await change { try await $0.cluster.updatePolicy(.with { $0.policy = policy }, options: $0.options) }
  }

  /// Makes a standby master the leader. `nil`: the healthiest one that is least behind, and works.
  /// - Returns: Its address, once it leads.
  @concurrent package func promote(_ address: String?) async throws -> String {
    // Always names the successor, so that the call can be repeated if the old leader exits before its answer.
    let standbys = try await masters().dropFirst().sorted {
      (MasterFaults(names: $0.faults), $0.catchingUp ? .max : $0.lag) < (
        MasterFaults(names: $1.faults), $1.catchingUp ? .max : $1.lag
      )
    }
    let successor = try await handOver(toFirstOf: address.map { [$0] } ?? standbys.map(\.address))
    let deadline = ContinuousClock.now + OutagePolicy.usualLimit * 3
    while ContinuousClock.now < deadline {
      if (try? await masters())?.first?.address == successor { return successor }
      try await Task.sleep(for: .milliseconds(20))
    }
    throw Refusal(.unavailable, "\(successor) hasn't taken over in time", hint: "check `reeve masters`")
  }

  /// Tries one standby after the other, because only the leader's attempt shows that one hangs.
  @concurrent private func handOver(toFirstOf addresses: [String]) async throws -> String {
    let wanted = addresses.first ?? ""
    do {
      return try await change {
        try await $0.cluster.promoteMaster(.with { $0.address = wanted }, options: $0.options).address
      }
    } catch let refusal as Refusal where refusal.field == "address" && addresses.count > 1 {
      return try await handOver(toFirstOf: Array(addresses.dropFirst()))
    }
  }
}

extension Refusal {
  /// `names` has fields without indices, because an argument stands for all elements of a list.
  fileprivate func withField(from names: [String: String]) -> Refusal {
    Refusal(code, field: names[field.replacing(/\[\d+\]/, with: "")] ?? field, message, hint: hint)
  }
}
