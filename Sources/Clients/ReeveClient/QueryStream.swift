import GRPCCore
import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

/// Sends all queries of a connection on one stream. Unary calls cost several times as much.
///
/// The first query opens the stream. If the stream fails, the next query opens another one.
final class QueryStream: Sendable {
  private typealias Waiting = Promise<Result<Reeve_V1_Answer, any Error>>

  private struct QueryStreamState {
    /// Queries for the open stream. `nil`: no stream is open.
    var outbox: Outbox<Reeve_V1_Query>?
    /// Unanswered queries. The master answers them in this order.
    var waiting: [Waiting] = []
    var answered = 0
  }

  private let stub: ReeveClient.Stub
  private let noticesSilence: Bool
  private let state = Mutex(QueryStreamState())

  /// Time without an answer after which the master's presence is checked. The check may start up to twice as
  /// late.
  private static let timeout = Duration.seconds(1)

  /// - Parameters:
  ///   - stub: the connection's stub.
  ///   - noticesSilence: whether to detect a master that doesn't respond, because another one may lead.
  init(_ stub: ReeveClient.Stub, noticesSilence: Bool) {
    (self.stub, self.noticesSilence) = (stub, noticesSilence)
  }

  func ask(_ query: Reeve_V1_Query) async throws -> Reeve_V1_Answer {
    let reply = Waiting()
    post(query, reply)
    return try await withTaskCancellationHandler {
      try await reply.value.get()
    } onCancel: {
      // The answer still arrives, and is then dropped in its turn.
      reply.give(.failure(CancellationError()))
    }
  }

  private func post(_ query: Reeve_V1_Query, _ reply: Waiting) {
    state.withLock { state in
      state.waiting.append(reply)
      if let outbox = state.outbox { return outbox.post(query) }
      let outbox = Outbox<Reeve_V1_Query>()
      outbox.post(query)
      state.outbox = outbox
      let stream = Task { @concurrent in await run(outbox) }
      if noticesSilence { Task { @concurrent in await watch(outbox, stream) } }
    }
  }

  private func run(_ outbox: Outbox<Reeve_V1_Query>) async {
    do {
      try await stub.queries(
        options: callOptions,
        requestProducer: { writer in
          while let queries = await outbox.next() {
            for query in queries { try await writer.write(query) }
          }
        },
        onResponse: { [self] response in
          for try await answer in response.messages { take(on: outbox)?.give(.success(answer)) }
        }
      )
      end(outbox, Refusal(.unavailable, "the master closed the stream"))
    } catch {
      end(outbox, error)
    }
  }

  /// Detects a master that accepts queries but doesn't respond, such as a suspended process.
  private func watch(_ outbox: Outbox<Reeve_V1_Query>, _ stream: Task<Void, Never>) async {
    /// Number of answers when a query was first seen waiting.
    var before: Int?
    while true {
      let (isOpen, now) = state.withLock { state in
        (state.outbox === outbox, state.waiting.isEmpty ? nil : state.answered)
      }
      guard isOpen else { return }
      do {
        if let now, now == before { try await stub.checkPresence(within: Self.timeout * 2) }
        before = now
        try await Task.sleep(for: Self.timeout)
      } catch {
        end(outbox, error)
        stream.cancel()
      }
    }
  }

  /// Returns the query that the next answer belongs to. `nil`: the answer came on an old stream.
  private func take(on outbox: Outbox<Reeve_V1_Query>) -> Waiting? {
    state.withLock { state in
      guard state.outbox === outbox, !state.waiting.isEmpty else { return nil }
      state.answered += 1
      return state.waiting.removeFirst()
    }
  }

  /// Fails all waiting queries, unless the stream has already ended.
  private func end(_ outbox: Outbox<Reeve_V1_Query>, _ error: any Error) {
    let waiting = state.withLock { state -> [Waiting] in
      guard state.outbox === outbox else { return [] }
      defer { state = QueryStreamState() }
      return state.waiting
    }
    for reply in waiting { reply.give(.failure(error)) }
  }
}
