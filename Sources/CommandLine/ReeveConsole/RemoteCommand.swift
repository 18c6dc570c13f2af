import Foundation
package import ReeveAPI
package import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf
import Synchronization

/// Connects the standard streams of this process to a command in a task.
package final class RemoteCommand: Sendable {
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

  package init(_ client: ClusterClient, hasTerminal: Bool, readsInput: Bool = true) {
    self.client = client
    self.hasTerminal = hasTerminal
    self.readsInput = readsInput
  }

  var hasStarted: Bool { state.withLock { $0.startCount > 0 } }

  func resize() { if hasTerminal { send(.resize(LocalTerminal.size)) } }

  /// Runs a command with the signals of this process, and returns the exit status.
  /// - Throws: the reason why the command hasn't started.
  @concurrent package func perform(_ start: Reeve_Api_V1_ExecStart) async throws -> Int32 {
    forwardSignals()
    do { return try await run(start) } catch let loss as OutputError {
      loss.report()
      return loss.status
    } catch let refusal as Refusal where !hasStarted { throw refusal } catch {
      if hasTerminal { StandardError.write("\n") }
      StandardError.notice(Refusal(error)?.message ?? "\(error)", hint: Refusal(error)?.hint ?? "")
      return ExitStatus.reeveFailed
    }
  }

  /// Passes the first signal on. A second one ends this process, and the command then gets SIGHUP.
  private func forwardSignals() {
    let pipe = SignalPipe.open(interruptingSignals() + [SIGQUIT, SIGWINCH])
    Thread.detachNewThread { [self] in
      // With a terminal, Ctrl-C is a key, and a signal is meant for this process.
      var forwards = !hasTerminal
      while true {
        for number in SignalPipe.wait(pipe, until: nil) {
          if number == SIGWINCH {
            resize()
          } else if forwards, hasStarted, number != SIGHUP {
            send(.signal(number))
            forwards = false
          } else {
            LocalTerminal.restore(forGood: true)
            _exit(128 + number)
          }
        }
      }
    }
  }

  /// Runs the command, and returns its exit code.
  @concurrent private func run(_ start: Reeve_Api_V1_ExecStart) async throws -> Int32 {
    let requests = Outbox<Reeve_Api_V1_ExecRequest>()
    // The lock keeps a change of the size from getting lost.
    state.withLock { state in
      var start = start
      if hasTerminal {
        start.terminal = LocalTerminal.size
        start.terminalType = LocalTerminal.type
      }
      requests.post(.with { $0.start = start })
      state.requests = requests
      state.unconfirmedBytes = 0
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
        _ = try await run(
          .with {
            $0.jobID = job.text
            $0.taskID = task
            $0.attach = true
          }
        )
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
