import ReeveClient
import ReeveModel
import ReeveRuntime

/// Sends standard input of this process to a task.
struct InputPump: Sendable {
  private enum Event: Sendable {
    case read([UInt8])
    case ended
    case failed(UsageError)
    case clock
  }

  let client: ClusterClient
  let job: JobID
  let task: String
  private let events = Outbox<Event>()
  private let window = FlowWindow(Self.chunksMax)

  /// Chunks that are read before the task has got the earlier ones.
  private static let chunksMax = 4
  private static let pieceBytes = 256 << 10
  /// How often to check whether another attempt needs the input again.
  private static let attemptCheckInterval = Duration.seconds(5)

  init(client: ClusterClient, job: JobID, task: String) {
    self.client = client
    self.job = job
    self.task = task
  }

  /// Runs until this process ends.
  /// - Parameter head: the input that was read already.
  /// - Throws: the reason why the input can't be read or sent.
  @concurrent func run(after head: StandardInput.InputHead) async throws {
    var buffer = InputBuffer()
    buffer.append(head.bytes)
    if head.isWhole { buffer.finish() } else { Task { await read() } }
    Task {
      while (try? await Task.sleep(for: Self.attemptCheckInterval)) != nil { events.post(.clock) }
    }
    var unsent = 0
    while true {
      while let piece = buffer.next(atMost: Self.pieceBytes) {
        try buffer.recordReceipt(try await send(piece))
      }
      // If the task takes no more, neither does this process.
      while !buffer.isClosed, unsent > 0 {
        window.leave()
        unsent -= 1
      }
      guard let pumpEvent = await events.next() else { return }
      for event in pumpEvent {
        switch event {
        case .read(let bytes):
          buffer.append(bytes)
          unsent += 1
        case .ended: buffer.finish()
        case .failed(let error): throw error
        case .clock: if let question = buffer.question { try buffer.recordReceipt(try await send(question)) }
        }
      }
    }
  }

  private func read() async {
    while true {
      await window.enter()
      do throws(UsageError) {
        let bytes = try await StandardInput.next()
        guard !bytes.isEmpty else { return events.post(.ended) }
        events.post(.read(bytes))
      } catch { return events.post(.failed(error)) }
    }
  }

  private func send(_ piece: InputPiece) async throws -> InputBuffer.Receipt {
    // `reeve run` announces outages itself.
    try await client.connection.write(piece, to: task, of: job, outagePolicy: OutagePolicy())
  }
}
