import GRPCCore

extension ConnectionBudget {
  /// Streams in both directions wait for the rate, because their clients can't simply repeat the messages.
  private static let waitingMethods: Set = ["Exec", "OpenSession", "RunJobs", "Submissions"]

  /// Serves a gRPC call within the budget.
  func serve<Input: Sendable, Output: Sendable>(
    _ request: StreamingServerRequest<Input>,
    _ context: ServerContext,
    handler:
      @concurrent @Sendable (StreamingServerRequest<Input>, ServerContext) async throws
      -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    let received = ReceivedMessages(self)
    try StreamCharge.add(received, toCallWith: request.metadata)
    try await admitCall(waits: Self.waitingMethods.contains(context.descriptor.method))
    let messages = request.messages.map { message throws -> Input in
      received.takeMessage()
      try await self.admitMessage()
      return message
    }
    let paced = StreamingServerRequest(
      metadata: request.metadata,
      messages: RPCAsyncSequence(wrapping: messages)
    )
    var response = try await withBudget(self) { try await handler(paced, context) }
    response.accepted = response.accepted.map { contents in
      var contents = contents
      contents.producer = { [produce = contents.producer] writer in
        defer { withExtendedLifetime(received) {} }
        return try await withBudget(self) { try await produce(writer) }
      }
      return contents
    }
    return response
  }
}
