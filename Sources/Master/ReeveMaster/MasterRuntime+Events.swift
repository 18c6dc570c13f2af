import ReeveCore
import ReeveModel
import ReeveRuntime

// Passes events to the core. Those of a user with a budget go through the user's worker.
extension MasterRuntime {
  func post(_ event: MasterEvent) {
    if ConnectionBudget.current == nil { loop.post(event) } else { post([event]) }
  }

  func post(_ events: [MasterEvent]) {
    if let budget = ConnectionBudget.current {
      loop.post(events, by: budget.worker)
    } else {
      loop.post(events)
    }
  }

  /// Posts the events of a submission. It shares a turn with the user's other submissions that wait.
  func postSubmission(_ events: [MasterEvent], bytes: Int) {
    guard let worker = ConnectionBudget.current?.worker else { return loop.post(events) }
    loop.post(events, bytes: bytes, toBatchOf: worker)
  }

  /// Sends a query to the core. It is answered before the waiting events of others.
  func queryCore<Value: Sendable>(
    _ waiting: LockedDictionary<RequestNumber, Promise<Value>>,
    _ event: (RequestNumber) -> MasterEvent
  ) -> Promise<Value> { ask(waiting, event) { loop.ask([$0], by: ConnectionBudget.current?.worker) } }

  /// Sends several queries together, so that they share a turn of the core.
  func queryCore(_ queries: [(RequestNumber) -> MasterEvent]) -> [Promise<Answer>] {
    var events: [MasterEvent] = []
    let replies = queries.map { query in ask(answers, query, post: { events.append($0) }) }
    loop.ask(events, by: ConnectionBudget.current?.worker)
    return replies
  }

  /// Sends a request to the core under a new number.
  /// - Parameters:
  ///   - waiting: The requests that wait for answers of this type. The new one is added.
  ///   - event: Creates the event from the number.
  /// - Returns: The future answer.
  func ask<Value: Sendable>(
    _ waiting: LockedDictionary<RequestNumber, Promise<Value>>,
    _ event: (RequestNumber) -> MasterEvent
  ) -> Promise<Value> { ask(waiting, event) { post($0) } }

  private func ask<Value: Sendable>(
    _ waiting: LockedDictionary<RequestNumber, Promise<Value>>,
    _ event: (RequestNumber) -> MasterEvent,
    post: (MasterEvent) -> Void
  ) -> Promise<Value> {
    let number = nextRequest()
    let reply = Promise<Value>()
    waiting.insert(reply, for: number)
    post(event(number))
    return reply
  }

  /// Subscribes to messages of the core under a new number, until `leave`.
  func listen<Message: Sendable>(
    _ listeners: LockedDictionary<RequestNumber, Outbox<Message>>,
    _ event: (RequestNumber) -> MasterEvent
  ) -> (number: RequestNumber, outbox: Outbox<Message>) {
    let number = nextRequest()
    let outbox = Outbox<Message>()
    listeners.insert(outbox, for: number)
    post(event(number))
    return (number, outbox)
  }

  func leave<Message: Sendable>(
    _ listeners: LockedDictionary<RequestNumber, Outbox<Message>>,
    _ number: RequestNumber
  ) {
    listeners.remove(number)
    post(.closed(number))
  }

  func nextRequest() -> RequestNumber { RequestNumber(requests.next()) }
}
