import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveClient
import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

/// A framework on a Reeve cluster, which declares demand, receives offers and starts tasks.
///
///     try await Framework.with(FrameworkOptions(id: "words")) { framework in
///       try await framework.demand([Demand(shape: Resources(cpus: 1), count: 10)])
///       for await offers in framework.offers { … try await framework.accept(offers, tasks) }
///     }
///
/// If its stream breaks, the framework reconnects, using each address of the cluster in turn. Then the
/// framework repeats its demand and all unanswered requests. The cluster is found like on the command line:
/// by `REEVE_ADDRESS` and `REEVE_TOKEN_FILE`, or by the files in this user's data directory.
public final class Framework: Sendable {
  /// Offers that are still valid and unanswered. Supports one reader at a time.
  public let offers: OfferSequence
  /// Changes of tasks. Requesting the next batch acknowledges the last one. Supports one reader at a time.
  public let updates: UpdateSequence

  private let options: FrameworkOptions
  private let cluster: ClusterAddress
  private let news: Mailboxes
  private let state = Mutex(FrameworkState())

  private struct FrameworkState {
    /// Messages for the open stream. `nil`: no stream is open.
    var outbox: Outbox<Reeve_V1_FrameworkUp>?
    var lastSerial: UInt64 = 0
    /// Unanswered requests by their serial number.
    var pending: [UInt64: UnansweredRequest] = [:]
    /// The last demand that the master has accepted, less the slices used since.
    var demand: [Demand] = []
    /// The reason why the framework has ended for good.
    var end: FrameworkError?

    mutating func follow(_ taken: UnansweredRequest) {
      switch taken.consequence {
      case .none: break
      case .demand(let demand): self.demand = demand
      case .taken(let slices):
        for (key, count) in slices {
          guard let i = demand.firstIndex(where: { $0.key == key }) else { continue }
          demand[i].count -= min(demand[i].count, count)
        }
        // The master had already processed this request before the stream broke. Since then it has received
        // the older, higher demand again. A pending demand replaces that anyway.
        if taken.isAgain, !pending.values.contains(where: \.isDemand) { sayDemand() }
      }
    }

    /// Sends the current demand without a serial number, because it needs no reply.
    func sayDemand() {
      var up = Reeve_V1_FrameworkUp()
      up.demand = Reeve_V1_Demand(demand)
      outbox?.post(up)
    }
  }

  private struct UnansweredRequest {
    let message: Reeve_V1_FrameworkUp
    let consequence: Consequence
    let reply: Promise<Result<Void, FrameworkError>>
    /// Whether the request was already sent on an earlier stream.
    var isAgain = false
    var isDemand: Bool { if case .demand = consequence { true } else { false } }
  }

  /// How a request changes the demand when the master accepts it. Replies arrive in the order in which
  /// requests were processed.
  private enum Consequence {
    case none
    case demand([Demand])
    /// Subtracts the number of used slices from the demand of each key.
    case taken([(key: UInt32, count: Int)])
  }

  private init(_ options: FrameworkOptions, _ cluster: ClusterAddress) {
    self.options = options
    self.cluster = cluster
    news = Mailboxes()
    offers = OfferSequence(news: news)
    updates = UpdateSequence(news: news)
  }

  /// Runs `body` with a subscribed framework.
  ///
  /// Afterwards, its tasks continue for the time `failover`, unless it was torn down.
  /// - Throws: `FrameworkError`, and the errors of `body`.
  public static func with<R: Sendable>(
    _ options: FrameworkOptions,
    _ body: @Sendable (Framework) async throws -> R
  ) async throws -> R {
    let framework: Framework
    let variable = options.environment.map { all in { all[$0] } } ?? ClusterAddress.variable
    do {
      framework = Framework(options, try ClusterAddress.find(environment: variable))
    } catch { throw FrameworkError(error) }
    let stream = Task { @concurrent in await framework.keepOpen() }
    defer { stream.cancel() }
    return try await body(framework)
  }

  // MARK: Requests

  /// Replaces the demand. Accepted slices are subtracted from it automatically.
  public func demand(_ demands: [Demand]) async throws {
    try await say(so: .demand(demands)) { $0.demand = Reeve_V1_Demand(demands) }
  }

  /// Starts tasks in offers of one rack. Unused resources return to the cluster.
  ///
  /// When this call returns, the tasks are durable and will run.
  /// - Parameters:
  ///   - offers: the offers to use. All of them become invalid.
  ///   - tasks: one or several for each slice.
  ///   - name: identifies this call, so that it is safe to repeat. `nil`: a random name.
  /// - Throws: `FrameworkError` with the code `conflict` if an offer is no longer valid, or `too-large` if
  ///   the tasks don't fit.
  public func accept(_ offers: [Offer], _ tasks: [FrameworkTask], as name: String? = nil) async throws {
    let spec = JobSpec(tasks, of: options.id, addition: name ?? JobID.random().text)
    let used = slices(of: offers, takenBy: tasks)
    try await say(so: .taken(zip(offers, used).map { ($0.key, $1) })) {
      $0.accept.offers = offers.map(\.id)
      $0.accept.tasks = Reeve_V1_JobSpec(spec)
    }
  }

  /// Declines offers. They return after a delay that grows each time. New demand ends the delay.
  public func decline(_ offers: [Offer]) async throws {
    try await say { $0.decline.offers = offers.map(\.id) }
  }

  /// Stops tasks by their IDs.
  public func kill(_ tasks: [String]) async throws { try await say { $0.kill.tasks = tasks } }

  /// Requests the current state of these tasks, or of all tasks that haven't ended.
  public func reconcile(_ tasks: [String] = []) async throws {
    try await say { $0.reconcile.tasks = tasks }
  }

  /// Sends a line to a running task, which reads the file named by `REEVE_MESSAGES`.
  ///
  /// The line is on its way when this call returns. Lines are lost if the task has ended or its node is
  /// disconnected. If the stream breaks, a line may arrive twice.
  /// - Parameters:
  ///   - task: the task's ID.
  ///   - data: at most 64 KiB without a newline.
  /// - Throws: `FrameworkError` with the code `not-found` or `conflict` if the task isn't running, or
  ///   `unavailable` if its rack is disconnected.
  public func message(_ task: String, _ data: [UInt8]) async throws {
    try await say {
      $0.taskMessage.task = task
      $0.taskMessage.data = .init(data)
    }
  }

  /// Ends the framework for good. Its tasks are stopped, and its ID can't be used again.
  public func tearDown() async throws { try await say { $0.tearDown = Reeve_V1_TearDown() } }

  private func say(
    so consequence: Consequence = .none,
    _ fill: (inout Reeve_V1_FrameworkUp) -> Void
  ) async throws {
    var message = Reeve_V1_FrameworkUp()
    fill(&message)
    let reply = Promise<Result<Void, FrameworkError>>()
    state.withLock { [message] state in
      if let end = state.end { return reply.give(.failure(end)) }
      state.lastSerial += 1
      var message = message
      message.serial = state.lastSerial
      state.pending[message.serial] = UnansweredRequest(
        message: message,
        consequence: consequence,
        reply: reply
      )
      state.outbox?.post(message)
    }
    try await reply.value.get()
  }

  // MARK: Stream

  private func keepOpen() async {
    let masters = MasterEndpoints(cluster.addresses)
    var backoff = Backoff()
    var hasConnected = false
    while !Task.isCancelled {
      let address = masters.current
      let opened = BootClock.boot()
      do {
        try await open(address)
      } catch {
        // At first, a foreign certificate means a wrong address. Later, another program has a master's port.
        let isWrong = error is UntrustedServer && !hasConnected
        if isWrong || !MasterEndpoints.isGone(error), let refusal = Refusal(error) {
          return finish(FrameworkError(refusal))
        }
      }
      if state.withLock({ $0.outbox.take() != nil }) { hasConnected = true }
      if BootClock.boot() - opened > .seconds(1) { backoff.reset() }
      masters.moveOn(from: address)
      try? await Task.sleep(for: backoff.delay())
    }
    finish(FrameworkError(Refusal(.unavailable, "the framework has ended")))
  }

  private func finish(_ end: FrameworkError) {
    let pending = state.withLock { state in
      state.end = end
      state.outbox = nil
      defer { state.pending = [:] }
      return state.pending
    }
    for pending in pending.values { pending.reply.give(.failure(end)) }
    news.close()
  }

  @concurrent private func open(_ address: Address) async throws {
    try await withChannel(to: address, .master, credentials: cluster.credentials) { [self] channel in
      let outbox = Outbox<Reeve_V1_FrameworkUp>()
      let master = LatestValue<Set<String>>()
      defer { outbox.close() }
      try await openStream(answeredWithin: Self.heartbeatTimeout) { [self] answered in
        try await Reeve_V1_FrameworkSession.Client(wrapping: channel).open(
          options: callOptions,
          requestProducer: { [self] writer in
            try await writer.write(subscription)
            try await pump(outbox) { messages in
              let mayGather = master.value?.contains("batches") ?? false
              try await writer.write(
                contentsOf: mayGather ? try Reeve_V1_FrameworkUp.gather(messages) : messages
              )
            }
          },
          onResponse: { [self] response in
            answered.value = true
            try await converse(
              outbox: outbox,
              heartbeat: Self.beat,
              heartbeatTimeout: Self.heartbeatTimeout,
              inbound: response.messages,
              handle: { [self] in
                for message in try $0.separate() { try handle(message, of: master, outbox) }
              }
            )
          }
        )
      }
    }
  }

  /// The master sends a message at least every 1.5 seconds.
  private static let heartbeatTimeout = TimeSpan.seconds(5)

  private static var beat: Reeve_V1_FrameworkUp {
    var up = Reeve_V1_FrameworkUp()
    up.heartbeat = Reeve_V1_Heartbeat()
    return up
  }

  private var subscription: Reeve_V1_FrameworkUp {
    var up = Reeve_V1_FrameworkUp()
    up.subscribe = Reeve_V1_Subscribe(
      FrameworkInfo(
        id: JobID(options.id),
        name: options.name,
        role: options.role,
        user: options.user,
        failover: TimeSpan(microseconds: options.failover.microseconds)
      )
    )
    up.subscribe.`protocol` = protocolVersion
    up.subscribe.capabilities = ["batches"]
    return up
  }

  private func handle(
    _ message: Reeve_V1_FrameworkDown,
    of master: LatestValue<Set<String>>,
    _ outbox: Outbox<Reeve_V1_FrameworkUp>
  ) throws {
    switch message.message {
    case .subscribed(let wire):
      master.value = Set(wire.capabilities)
      begin(outbox)
    case .offers(let wire): news.offered(try wire.offers.map { Offer(try FrameworkOffer(wire: $0)) })
    case .rescind(let wire): news.rescinded(wire.offers)
    case .updates(let wire): news.updated(try [ReeveModel.TaskUpdate](wire: wire), on: outbox)
    case .reply(let wire): try handle(wire)
    case .heartbeat: break
    case .batch, nil:
      throw RPCError(code: .invalidArgument, message: "the master sent an empty message")
    }
  }

  private func handle(_ wire: Reeve_V1_FrameworkReply) throws {
    let refusal = wire.hasProblem ? FrameworkError(try Refusal(wire: wire.problem)) : nil
    let pending = state.withLock { state in
      let pending = state.pending.removeValue(forKey: wire.serial)
      if let pending, refusal == nil { state.follow(pending) }
      return pending
    }
    pending?.reply.give(refusal.map { .failure($0) } ?? .success(()))
  }

  /// Starts a new stream with the last accepted demand and all unanswered requests.
  ///
  /// Offers of the old stream are no longer valid, so declines aren't repeated.
  private func begin(_ outbox: Outbox<Reeve_V1_FrameworkUp>) {
    news.begin()
    let void = state.withLock { state in
      state.outbox = outbox
      if !state.demand.isEmpty { state.sayDemand() }
      var void: [UnansweredRequest] = []
      for (serial, pending) in state.pending.sorted(by: { $0.key < $1.key }) {
        if case .decline = pending.message.message {
          void.append(state.pending.removeValue(forKey: serial) ?? pending)
        } else {
          state.pending[serial]?.isAgain = true
          outbox.post(pending.message)
        }
      }
      return void
    }
    for pending in void { pending.reply.give(.success(())) }
  }
}
