import GRPCCore
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire

extension SchedulerService {
  /// Passes standard input on to the node of a task.
  @concurrent func writeInput(
    request: Reeve_V1_WriteInputRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_WriteInputReply {
    do {
      if request.hasUpload { return try await gate.enter(context, for: .submit).upload(request) }
      let call = try gate.enter(context, for: .manageJob)
      let selector = try await call.cluster.authorize(
        .manageJob,
        on: TaskSelector(job: request.job, task: request.task)
      )
      guard let (task, address) = try await call.runtime.runningAttempt(of: selector) else {
        return Reeve_V1_WriteInputReply()
      }
      let attempt = task.attempt
      var own = request
      if ![0, attempt.rawValue].contains(request.attempt) {
        // The client has to begin again. This only asks how much the new attempt has got.
        let question = InputPiece(attempt: attempt, offset: 0, bytes: [], isLast: false)
        own = Reeve_V1_WriteInputRequest(question, job: JobID(request.job), task: request.task)
      }
      own.attempt = attempt.rawValue
      return try await call.runtime.nodes.call(address) { [own] node in
        try await node.writeInput(own, options: callOptions)
      }
    } catch let refusal as Refusal {
      return Reeve_V1_WriteInputReply(problem: refusal)
    } catch let error as WireError {
      return Reeve_V1_WriteInputReply(problem: Refusal(ofRequest: error))
    } catch {
      // The node doesn't answer. Without a pause, the client would send the same piece again at once.
      try await Task.sleep(for: .milliseconds(200))
      return Reeve_V1_WriteInputReply()
    }
  }
}

extension MasterRuntime {
  /// How long a client waits for the start of a task.
  private static let patience = Duration.seconds(5)

  /// Waits until a task runs.
  /// - Returns: the task and the address of its node. `nil`: it hasn't started in time, or has ended.
  /// - Throws: `Refusal` if the task doesn't exist.
  @concurrent func runningAttempt(of task: TaskSelector) async throws -> (TaskView, address: String)? {
    try task.validateNamed()
    let (number, outbox) = listen(follows) { .followOpened($0, task) }
    let clock = Task {
      try await Task.sleep(for: Self.patience)
      outbox.close()
    }
    defer {
      clock.cancel()
      leave(follows, number)
    }
    while let messages = await outbox.next() {
      switch messages.last {
      case .refused(let refusal)?: throw refusal
      case .changed(let view, let address)?:
        if view.state == .running, !address.isEmpty { return (view, address) }
        if view.state.isTerminal {
          // Otherwise the client would ask again at once.
          try await Task.sleep(for: .seconds(1))
          return nil
        }
      case nil: continue
      }
    }
    return nil
  }
}
