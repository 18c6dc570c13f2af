import Foundation
import GRPCCore
import ReeveAPI
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

/// The attempt that a call of `FileService.Exec` enters.
private struct ExecTarget: Sendable {
  let task: TaskNumber
  let name: String
  let attempt: AttemptID
  let node: String
}

extension UserCall {
  /// The audit file gets only the beginning of a program's name. Arguments may contain secrets.
  private static let auditedCharactersMax = 100
  /// An open shell of a disabled user takes input for at most this time. Asking the core for each key would delay it.
  private static let admissionLifetime = Duration.seconds(1)

  /// Connects the client to a relay in a running task.
  @concurrent func exec(
    _ stream: RPCAsyncSequence<Reeve_Api_V1_ExecRequest, any Error>,
    to writer: RPCWriter<Reeve_Api_V1_ExecResponse>
  ) async throws {
    // Only one task uses it at a time.
    nonisolated(unsafe) var requests = stream.makeAsyncIterator()
    guard case .start(let start)? = try await requests.next(isolation: nil)?.message else {
      throw Refusal(.invalid, field: "start", "the first message has no start", hint: "send start first")
    }
    let frame = try RelayFrames.frame(of: start)
    let target = try await target(of: start)
    let first = Reeve_V1_EnterRequest.with {
      $0.attempt = target.attempt.rawValue
      $0.task = target.task.rawValue
      $0.attach = start.attach
      $0.data = frame
    }
    let badRequest = LatestValue<Refusal>()
    let problem: String?
    do {
      problem = try await runtime.nodes.withChannel(to: target.node, awaitsRestart: true) { channel in
        try await Reeve_V1_NodeExec.Client(wrapping: channel).enter(options: callOptions) { input in
          try await input.write(first)
          do {
            var admitted = ContinuousClock.now
            while let request = try await requests.next(isolation: nil) {
              if admitted.duration(to: .now) > Self.admissionLifetime {
                try await admitInput(to: target.name)
                admitted = .now
              }
              try await input.write(.with { $0.data = try RelayFrames.frame(of: request) })
            }
          } catch {
            badRequest.value = error as? Refusal
            throw error
          }
          try await input.write(.with { $0.data = RelayFrames.endOfInput })
        } onResponse: {
          try await Self.forward($0.messages, of: target, to: writer)
        }
      }
    } catch let error as RPCError where error.code == .unimplemented {
      problem = "node \(target.node.quoted) is virtual, or of an older version"
    } catch {
      if let refusal = badRequest.value { throw refusal }
      throw RPCError.nodesUnavailable(
        "the connection to node \(target.node.quoted) is lost",
        hint: "check it with `reeve nodes`"
      )
    }
    if let problem {
      throw Self.conflict(problem, hint: "see the task with `reeve show \(target.name.shellWord)`")
    }
  }

  /// - Returns: the reason why the command's exit is missing. `nil`: the client has got it.
  private static func forward(
    _ replies: RPCAsyncSequence<Reeve_V1_EnterReply, any Error>,
    of target: ExecTarget,
    to writer: RPCWriter<Reeve_Api_V1_ExecResponse>
  ) async throws -> String? {
    var frames = RelayFrames()
    var hasStarted = false
    for try await reply in replies {
      guard !reply.data.isEmpty, let responses = frames.responses(after: reply.data) else {
        let reason = reply.data.isEmpty ? reply.problem : "reeve-relay has sent invalid data"
        return
          "\(hasStarted ? "the command was cut off in" : "can't enter") \(target.name) on node \(target.node.quoted): "
          + (reason.isEmpty ? "reeve-relay was killed" : reason)
      }
      hasStarted = true
      try await writer.write(contentsOf: responses)
      if case .exit? = responses.last?.message { return nil }
    }
    throw CancellationError()
  }

  /// Authorizes the caller, finds the running attempt, and audits the entry.
  private func target(of start: Reeve_Api_V1_ExecStart) async throws -> ExecTarget {
    let expected = try AttemptID(requested: start.attemptID)
    let selector = try await authorized(.enterJob, jobID: start.jobID, taskID: start.taskID)
    var task = try await task(selector, details: start.attach || start.nodeRank != 0)
    let name = task.fullName
    let rank = Int(start.nodeRank)
    try await admitInput(to: name)
    guard (0..<task.nodes).contains(rank) else {
      let hint =
        task.nodes == 1 ? "leave it out, because the task has one node" : "use 0 to \(task.nodes - 1)"
      throw Refusal(.invalid, field: "start.node_rank", "\(name) has no node with rank \(rank)", hint: hint)
    }
    if start.attach, task.details?.hasTerminal != true || rank != 0 {
      throw Self.conflict("\(name) has no terminal on this node", hint: "send a command instead")
    }
    while start.attach, task.state != .running, !task.state.isTerminal {
      try Task.checkCancellation()
      _ = try await runtime.runningAttempt(of: selector)
      task = try await self.task(selector, details: false)
    }
    if task.state.isTerminal {
      throw Self.conflict(
        "can't enter \(name), because it has ended",
        hint: "read its output with `reeve logs \(name.shellWord)`"
      )
    }
    let member = rank == 0 ? nil : task.details?.members.dropFirst(rank).first
    guard task.state == .running, rank == 0 || member != nil else {
      throw Self.conflict(
        "can't enter \(name), because it isn't running yet",
        hint: "see why with `reeve explain \(name.shellWord)`"
      )
    }
    guard expected == .none || expected == task.attempt else {
      throw Self.conflict("attempt \(expected) of \(name) isn't running", hint: "use attempt \(task.attempt)")
    }
    let target = ExecTarget(
      task: task.number,
      name: name,
      attempt: member?.attempt ?? task.attempt,
      node: member?.node ?? task.node
    )
    let program = start.command.first.map {
      "program=" + String(Substring($0.unicodeScalars.prefix(Self.auditedCharactersMax))).shellWord
    }
    permit.record(
      AccessAction.enterJob.rawValue,
      object: "\(name) user=\(task.user) attempt=\(target.attempt) node=\(target.node) \(program ?? "attach")"
    )
    return target
  }

  /// Rejects the commands and the input of a disabled user. A rejection is recorded.
  func admitInput(to task: String) async throws(Refusal) {
    do throws(Refusal) { _ = try await runtime.access(.admitInput, by: caller.user) } catch {
      permit.record(AccessAction.enterJob.rawValue, object: task, refusal: error)
      throw error
    }
  }

  private static func conflict(_ message: String, hint: String) -> RPCError {
    RPCError(Refusal(.conflict, message, hint: hint).shortened, as: .failedPrecondition)
  }
}
