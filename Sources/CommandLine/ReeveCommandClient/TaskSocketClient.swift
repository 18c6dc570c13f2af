import Glibc
package import ReeveClient
package import ReeveModel
import ReeveWire

/// The connection of a running task to its node. Restarts of the agent don't break it.
package struct TaskSocketClient: ~Copyable {
  private let path: String
  private let attempt: String
  private let outagePolicy: OutagePolicy

  /// - Parameters:
  ///   - environment: the task's environment, with `REEVE_SOCKET` and `REEVE_ATTEMPT`.
  ///   - outagePolicy: how long to wait for an agent that doesn't answer.
  /// - Throws: `invalid` outside of a task.
  package init(_ environment: [String: String], outagePolicy: OutagePolicy) throws(Refusal) {
    guard let path = environment["REEVE_SOCKET"], let attempt = environment["REEVE_ATTEMPT"] else {
      throw Refusal(
        .invalid,
        "not inside a task: REEVE_SOCKET or REEVE_ATTEMPT isn't set",
        hint: "run this command from a task"
      )
    }
    self.path = path
    self.attempt = attempt
    self.outagePolicy = outagePolicy
  }

  package borrowing func reportProgress(_ progress: TaskProgress) throws(Refusal) {
    var progressMessage = Reeve_V1_TaskProgress()
    progressMessage.fraction = progress.fraction
    progressMessage.message = progress.message
    _ = try ask(.progress(progressMessage))
  }

  /// Saves a checkpoint of the task's directory, and waits until it is stored.
  package borrowing func saveCheckpoint() throws(Refusal) { _ = try ask(.checkpoint(.init())) }

  /// Sets output values of the task. They count only if it succeeds.
  package borrowing func set(_ outputs: TaskOutputs) throws(Refusal) {
    _ = try ask(.outputs(Reeve_V1_TaskOutputs(outputs)))
  }

  /// Publishes files of the sandbox as data of the job, and waits for completion.
  package borrowing func publish(_ paths: [String]) throws(Refusal) {
    var files = Reeve_V1_PublishFiles()
    files.paths = paths
    _ = try ask(.publish(files))
  }

  /// - Returns: the task's resources after the change.
  package borrowing func resize(_ change: ResourceChange) throws(Refusal) -> Resources {
    let reply = try ask(.resize(Reeve_V1_ResourceChange(change)), once: change.isRelative)
    do throws(WireError) { return try Resources(wire: reply.resources) } catch {
      throw Refusal(.unavailable, "invalid answer from the node: \(error)")
    }
  }

  /// Waits until the task has to stop.
  /// - Returns: the reason as a code, and the time that is left.
  package borrowing func awaitWarning() throws(Refusal) -> (reason: String, left: TimeSpan) {
    let warning = try ask(.warning(.init())).warning
    return (warning.reason, .milliseconds(warning.leftMillis))
  }

  /// Sends a request and waits for the reply.
  ///
  /// If the agent doesn't answer, the request is repeated, unless `once` is set and it may have arrived.
  /// - Throws: the node's refusal, or `unavailable` if the agent doesn't return.
  private borrowing func ask(
    _ request: Reeve_V1_TaskRequest.OneOf_Request,
    once: Bool = false
  ) throws(Refusal) -> Reeve_V1_TaskReply {
    var message = Reeve_V1_TaskRequest()
    message.attempt = attempt
    message.request = request
    let outage = Outage(outagePolicy)
    while true {
      let reply: Reeve_V1_TaskReply
      let askedAt = ContinuousClock.now
      do throws(NodeSocket.CallFailure) {
        reply = try NodeSocket(path).exchange(message)
      } catch {
        guard error.isBeforeRequest || !once else {
          throw Refusal(
            .unavailable,
            "the node's agent disconnected",
            hint: "the request may have succeeded, so check before you repeat it"
          )
        }
        // The agent had accepted the request, so the outage is over. Waiting for a warning may take days.
        if !error.isBeforeRequest, ContinuousClock.now - askedAt > Outage.silentMax { outage.end() }
        let failure = Refusal(
          .unavailable,
          "the node's agent doesn't answer at \(path.quoted): \(error.reason)"
        )
        usleep(UInt32(try outage.pause(after: failure) / .microseconds(1)))
        continue
      }
      guard reply.error.isEmpty else { throw Refusal(.invalid, reply.error) }
      return reply
    }
  }
}
