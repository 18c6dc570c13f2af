import Foundation
import ReeveAPI
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf
import Synchronization

/// Connects the standard streams of this process to a command in a task.
final class RemoteCommand: Sendable {
  private struct State {
    /// The messages of the current call.
    var requests = Outbox<Reeve_Api_V1_ExecRequest>()
    var unconfirmedBytes = 0
    /// The number of calls that the node has accepted.
    var startCount = 0
  }

  private let client: ClusterClient
  private let hasTerminal: Bool
  private let readsInput: Bool
  private let state = Mutex(State())
  private let confirmations = Outbox<Void>()

  /// The limits of `ExecRequest.stdin`.
  private static let pieceBytes = 64 << 10
  private static let unconfirmedBytesMax = 256 << 10
  private static let attachPause = Duration.milliseconds(500)

  init(_ client: ClusterClient, hasTerminal: Bool, readsInput: Bool = true) {
    (self.client, self.hasTerminal, self.readsInput) = (client, hasTerminal, readsInput)
  }

  var hasStarted: Bool { state.withLock { $0.startCount > 0 } }

  func resize() { if hasTerminal { send(.resize(LocalTerminal.size)) } }

  func signal(_ number: Int32) { send(.signal(number)) }

  /// Runs the command, and returns its exit code.
  @concurrent func run(_ start: Reeve_Api_V1_ExecStart) async throws -> Int32 {
    let requests = Outbox<Reeve_Api_V1_ExecRequest>()
    // The lock keeps a change of the size from getting lost.
    state.withLock { state in
      var start = start
      if hasTerminal { (start.terminal, start.terminalType) = (LocalTerminal.size, LocalTerminal.type) }
      requests.post(.with { $0.start = start })
      (state.requests, state.unconfirmedBytes) = (requests, 0)
    }
    confirmations.post(())
    defer { LocalTerminal.restore() }
    return try await client.connection.exec(requests) { try self.receive($0) }
  }

  /// Shows the terminal of a task until its command ends, also after outages of the master or the agent.
  @concurrent func attach(to task: String, of job: JobID) async throws {
    while true {
      let earlierStarts = state.withLock { $0.startCount }
      do {
        _ = try await run(.with { ($0.jobID, $0.taskID, $0.attach) = (job.text, task, true) })
        return
      } catch let refusal as Refusal where refusal.code == .unavailable {
        if state.withLock({ $0.startCount }) > earlierStarts {
          StandardError.write(
            "\nreeve: the connection is lost, trying again. Press Ctrl-C to cancel the job\n"
          )
        }
        try await Task.sleep(for: Self.attachPause)
      }
    }
  }

  private func send(_ message: Reeve_Api_V1_ExecRequest.OneOf_Message) {
    state.withLock { state in
      if case .stdin(let data) = message { state.unconfirmedBytes += data.count }
      state.requests.post(.with { $0.message = message })
    }
  }

  private func receive(_ response: Reeve_Api_V1_ExecResponse) throws(OutputError) {
    switch response.message {
    case .started?:
      let isFirst = !hasStarted
      state.withLock { $0.startCount += 1 }
      if !isFirst { StandardError.notice("connected again. Some input and output may be lost") }
      if hasTerminal { LocalTerminal.makeRaw() }
      if isFirst { Task { await pumpInput() } }
    case .stdout(let data)?: try TaskOutput.write([UInt8](data), isStderr: false)
    case .stderr(let data)?: try TaskOutput.write([UInt8](data), isStderr: true)
    case .stdinTakenBytes(let count)?:
      state.withLock { $0.unconfirmedBytes -= Int(count) }
      confirmations.post(())
    case .exit?, nil: break
    }
  }

  private func pumpInput() async {
    do throws(UsageError) {
      while readsInput {
        let bytes = try await StandardInput.next()
        // A terminal that is still there reports an end only for Ctrl-D during an outage.
        if bytes.isEmpty, !hasTerminal || isatty(STDIN_FILENO) == 0 { break }
        for offset in stride(from: 0, to: bytes.count, by: Self.pieceBytes) {
          while state.withLock({ $0.unconfirmedBytes }) > Self.unconfirmedBytesMax - Self.pieceBytes {
            _ = await confirmations.next()
          }
          send(.stdin(Data(bytes[offset...].prefix(Self.pieceBytes))))
        }
      }
      send(.closeStdin(true))
    } catch {
      // The command must not take a part of its input for the whole.
      LocalTerminal.restore(forGood: true)
      StandardError.notice(error.message)
      _exit(ExitStatus.reeveFailed)
    }
  }
}
