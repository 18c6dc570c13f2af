import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
public import ReeveAPI
import ReeveClient
import ReeveModel
import ReeveRuntime
import SwiftProtobuf
import Synchronization

/// A framework on a Reeve cluster, which declares demand, receives offers and starts tasks.
///
///     try await Framework.with(FrameworkOptions(id: "words")) { framework in
///       try await framework.demand([Demand(resources: Resources(cpus: 1), count: 10)])
///       for await offers in framework.offers { … try await framework.accept(offers, tasks) }
///     }
///
/// If its stream breaks, the framework reconnects, using each address of the cluster in turn. Then the
/// framework repeats its demand and all unanswered requests. The cluster is found like on the command line:
/// by `REEVE_ADDRESS` and `REEVE_TOKEN_FILE`, or by the files in this user's data directory.
///
/// Requests wait until a master answers, and throw a `ClusterError` if it rejects them. After the framework has ended,
/// each request throws the reason: `invalid` for wrong options, `denied` without the access level `user`, or
/// `conflict` if it was removed or its ID is in use.
public final class Framework: Sendable {
  private typealias Reply = Reeve_Api_V1_SessionReply
  typealias Request = Reeve_Api_V1_OpenSessionRequest

  /// Offers that are still valid and unanswered. Supports one reader at a time.
  public let offers: OfferSequence
  /// Changes of tasks. Requesting the next batch acknowledges the last one. Supports one reader at a time.
  public let updates: UpdateSequence
  /// Tasks that the cluster is going to stop. Move their work, and `kill` them. Supports one reader at a time.
  ///
  /// An element with `rescinded` takes an earlier one back.
  public let inverseOffers: InverseOfferSequence

  /// The job with the framework's tasks. It has the framework's ID, unless an earlier framework had that.
  ///
  /// `nil`: the master hasn't answered yet. It is set when any request has returned.
  public var jobID: String? { state.withLock { $0.jobID } }

  private let options: FrameworkOptions
  private let cluster: ClusterAddress
  private let mailboxes: Mailboxes
  private let state = Mutex(State())

  private struct State {
    /// Messages for the open stream. `nil`: no stream is open.
    var outbox: Outbox<Request>?
    var lastSerial: UInt64 = 0
    /// Unanswered requests by their serial number.
    var pending: [UInt64: UnansweredRequest] = [:]
    /// The last demand that the master has accepted, less the slices used since.
    var demand: [Demand] = []
    /// The last progress that the master has accepted.
    var progress: WorkProgress?
    var jobID: String?
    /// The reason why the framework has ended for good.
    var end: ClusterError?

    mutating func follow(_ acceptedRequest: UnansweredRequest, _ reply: Reply) {
      switch acceptedRequest.consequence {
      case .none: break
      case .demand(let demand): self.demand = demand
      case .progress(let progress): self.progress = progress
      case .taken(let offers):
        let counts = reply.usedSlices.isEmpty ? Self.slices(of: offers, for: reply.count) : reply.usedSlices
        for (offer, count) in zip(offers, counts) {
          guard let i = demand.firstIndex(where: { $0.key == offer.demandKey }) else { continue }
          demand[i].count -= min(demand[i].count, count)
        }
        // The master had already processed this request before the stream broke. Since then it has received
        // the older, higher demand again. A pending demand replaces that anyway.
        if acceptedRequest.isResent, !pending.values.contains(where: \.isDemand) { sendDemand() }
      }
    }

    /// Counts one slice per task, because the reply to a repeated accept doesn't name the used slices.
    private static func slices(of offers: [Offer], for taskCount: Int64) -> [Int32] {
      var tasksLeft = Int32(clamping: taskCount)
      return offers.map { offer in
        let count = min(offer.count, tasksLeft)
        tasksLeft -= count
        return count
      }
    }

    /// Sends the current demand without a serial number, because it needs no reply.
    func sendDemand() {
      var demands = demand.filter { $0.count != 0 }
      // The nodes may have changed, and nobody would hear a rejection.
      for i in demands.indices { demands[i].allowPending = true }
      outbox?.post(Request.with { $0.setDemand.demands = demands })
    }
  }

  private struct UnansweredRequest {
    let message: Request
    let consequence: Consequence
    let reply: Promise<Result<Reply, ClusterError>>
    /// Whether the request was already sent on an earlier stream.
    var isResent = false
    var isDemand: Bool { if case .demand = consequence { true } else { false } }
  }

  /// How a request changes the state when the master accepts it. Replies arrive in the order in which
  /// requests were processed.
  private enum Consequence {
    case none
    case demand([Demand])
    /// Subtracts the number of used slices from the demand of each key.
    case taken([Offer])
    case progress(WorkProgress)
  }

  private init(_ options: FrameworkOptions, _ cluster: ClusterAddress) {
    self.options = options
    self.cluster = cluster
    mailboxes = Mailboxes()
    offers = OfferSequence(mailboxes: mailboxes)
    updates = UpdateSequence(mailboxes: mailboxes)
    inverseOffers = InverseOfferSequence(mailboxes: mailboxes)
  }

  /// Runs `body` with a subscribed framework.
  ///
  /// Afterwards, its tasks continue for the time `failover`, unless it was torn down.
  /// - Throws: The errors of `body`, and a `ClusterError`: `unavailable` if no cluster is found, `denied` if you have
  ///   no valid login.
  public static func with<R: Sendable>(
    _ options: FrameworkOptions,
    _ body: @Sendable (Framework) async throws -> R
  ) async throws -> R {
    let framework: Framework
    let variable = options.environment.map { environment in { environment[$0] } } ?? ClusterAddress.variable
    do {
      framework = Framework(options, try ClusterAddress.find(environment: variable))
    } catch { throw ClusterError(error) }
    let stream = Task { @concurrent in await framework.keepOpen() }
    defer { stream.cancel() }
    return try await body(framework)
  }

  // MARK: Requests

  /// Replaces the demand. Accepted slices are subtracted from it automatically.
  /// - Parameter demands: At most 256. Empty: you need nothing more.
  /// - Throws: `invalid` with the wrong field, `duplicate` for a repeated key, `too-large` for too many demands,
  ///   `not-found` for an unknown rack, and `exceeds-largest-node` or `no-matching-node` if no node can hold a slice.
  public func demand(_ demands: [Demand]) async throws {
    try await send(.demand(demands)) { $0.setDemand.demands = demands.filter { $0.count != 0 } }
  }

  /// Starts tasks in offers of one rack. Unused resources return to the cluster.
  ///
  /// When this call returns, the tasks are durable and will run. They take over neither the directory nor the
  /// variables of this process.
  /// - Parameters:
  ///   - offers: The offers to use. All of them become invalid.
  ///   - tasks: One or several for each slice. Each amount that a task doesn't set is that of one slice. For a
  ///     container, set the same `image` and `driver` in the demand.
  ///   - requestID: 1 to 64 letters, digits, `-`, `_` and `.`. If you repeat a call with it after a crash, its
  ///     tasks don't start twice. `nil`: a random ID.
  /// - Throws: `conflict` if an offer is no longer valid, `too-large` if the tasks don't fit, or `invalid` with the
  ///   wrong field. Tasks can't have dependencies, a begin time or constraints.
  public func accept(_ offers: [Offer], _ tasks: [TaskSpec], as requestID: String? = nil) async throws {
    let accept = Reeve_Api_V1_AcceptOffers.with {
      $0.offerIds = offers.map(\.offerID)
      $0.tasks = tasks
      // The master would choose another ID for each repetition.
      $0.requestID = requestID.flatMap { $0.isEmpty ? nil : $0 } ?? JobID.random().text
    }
    try await send(.taken(offers)) { $0.accept = accept }
  }

  /// Declines offers. They return after a delay that grows from 0.1 to 5 seconds. New demand ends the delay.
  ///
  /// A declined node isn't offered again while others have room.
  /// - Parameters:
  ///   - offers: Those that have ended are ignored.
  ///   - duration: For this time, a pinned demand gets only other nodes, and any other demand gets no offers.
  /// - Throws: `invalid` without an offer, or for a negative duration.
  public func decline(_ offers: [Offer], for duration: Duration = .zero) async throws {
    try await send {
      $0.decline.offerIds = offers.map(\.offerID)
      $0.decline.duration = Google_Protobuf_Duration(rounding: duration)
    }
  }

  /// Cancels tasks by their IDs. You get an update for each one, also if it has ended or doesn't exist.
  /// - Throws: `invalid` for a malformed ID or an empty list, or `too-large` for more than 10,000 tasks.
  public func kill(_ tasks: [String]) async throws { try await send { $0.kill.taskIds = tasks } }

  /// Requests an update for tasks. Use it after your framework has restarted.
  /// - Parameter tasks: Their IDs. Empty: all tasks that haven't ended or have an unacknowledged result.
  /// - Throws: `invalid` for a malformed ID, `too-large` for more than 10,000 tasks, or `unavailable` if four
  ///   other requests for all tasks are unanswered.
  public func reconcile(_ tasks: [String] = []) async throws {
    try await send { $0.reconcile.taskIds = tasks }
  }

  /// Sends a line to a running task, which reads the file named by `REEVE_MESSAGES`.
  ///
  /// The line is on its way when this call returns. Lines are lost if the task has ended or its node is
  /// disconnected. If the stream breaks, a line may arrive twice.
  /// - Parameters:
  ///   - task: The task's ID.
  ///   - line: At most 65,536 bytes, without a newline.
  /// - Throws: `not-found` or `conflict` if the task isn't running, `unavailable` if its rack is disconnected, and
  ///   `invalid` or `too-large` for a wrong line.
  public func message(_ task: String, _ line: [UInt8]) async throws {
    try await send {
      $0.sendMessage = .with {
        $0.taskID = task
        $0.line = Data(line)
      }
    }
  }

  /// Finds the nodes that have some files.
  /// - Parameter inputs: 1 to 1,000 files, as in `TaskSpec.inputs`.
  /// - Returns: One location per input, in the same order.
  /// - Throws: `invalid` for a malformed name, `denied` for a file of another user, or `unavailable` if a rack
  ///   doesn't answer or 16 other such requests are unanswered.
  public func locate(_ inputs: [String]) async throws -> [FileLocation] {
    try await send { $0.locate.inputs = inputs }.locations
  }

  /// Replaces the progress that `reeve ps` shows for the framework's job.
  /// - Throws: `invalid` with the wrong field.
  public func setProgress(_ progress: WorkProgress) async throws {
    try await send(.progress(progress)) { $0.setProgress = progress }
  }

  /// Ends the framework and cancels its remaining tasks. A new framework can then use its ID.
  /// - Parameter state: The final state of its job. `unspecified`: failed if a task has failed, otherwise completed.
  /// - Throws: `conflict` if the framework was removed before, or `invalid` if the state isn't final.
  public func tearDown(as state: Reeve_Api_V1_JobState = .unspecified) async throws {
    try await send { $0.tearDown.state = state }
  }

  @discardableResult private func send(
    _ consequence: Consequence = .none,
    _ fill: (inout Request) -> Void
  ) async throws -> Reply {
    var message = Request()
    fill(&message)
    let reply = Promise<Result<Reply, ClusterError>>()
    state.withLock { [message] state in
      if let end = state.end { return reply.fulfill(.failure(end)) }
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
    return try await reply.value.get()
  }

  // MARK: Stream

  private func keepOpen() async {
    let masters = MasterEndpoints(cluster.addresses, storedIn: cluster.directory)
    var backoff = Backoff()
    var hasConnected = false
    while !Task.isCancelled {
      let opened = BootClock.boot()
      do {
        try await open(masters)
      } catch {
        // At first, a foreign certificate means a wrong address. Later, another program has a master's port.
        let isWrong = error is UntrustedServer && !hasConnected
        if isWrong || !MasterEndpoints.isGone(error), let refusal = Refusal(error) {
          return finish(ClusterError(refusal))
        }
      }
      if state.withLock({ $0.outbox.take() != nil }) { hasConnected = true }
      if BootClock.boot() - opened > .seconds(1) { backoff.reset() }
      try? await Task.sleep(for: backoff.delay())
    }
    finish(ClusterError(Refusal(.unavailable, "the framework has ended")))
  }

  private func finish(_ end: ClusterError) {
    let isReconnecting = state.withLock { $0.jobID != nil && $0.outbox == nil }
    let pending = state.withLock { state in
      state.end = end
      state.outbox = nil
      defer { state.pending = [:] }
      return state.pending
    }
    for pending in pending.values {
      if case .tearDown = pending.message.request, end.code == "conflict", isReconnecting {
        // The reply was lost with the last stream.
        pending.reply.fulfill(.success(Reply()))
      } else {
        pending.reply.fulfill(.failure(end))
      }
    }
    mailboxes.close()
  }

  @concurrent private func open(_ masters: MasterEndpoints) async throws {
    try await masters.withChannel(credentials: cluster.credentials) { [self] channel in
      let outbox = Outbox<Request>()
      defer { outbox.close() }
      try await openStream(answeredWithin: Self.heartbeatTimeout + masters.allowance) { [self] answered in
        try await Reeve_Api_V1_FrameworkService.Client(wrapping: channel).openSession(
          options: callOptions,
          requestProducer: { [self] writer in
            try await writer.write(subscription)
            try await pump(outbox) { try await writer.write(contentsOf: Request.batches(of: $0)) }
          },
          onResponse: { [self] response in
            answered.value = true
            try await converse(
              outbox: outbox,
              heartbeat: Request.with { $0.heartbeat = Reeve_Api_V1_Heartbeat() },
              heartbeatTimeout: Self.heartbeatTimeout + masters.allowance,
              inbound: response.messages,
              handle: { [self] in handle($0, outbox) }
            )
          }
        )
      }
    }
  }

  /// The master sends a message at least every 1.5 seconds.
  private static let heartbeatTimeout = TimeSpan.seconds(5)

  private var subscription: Request {
    var subscribe = Reeve_Api_V1_Subscribe()
    subscribe.frameworkID = options.id
    subscribe.displayName = options.name
    subscribe.role = options.role
    subscribe.failoverTimeout = Google_Protobuf_Duration(rounding: options.failover)
    subscribe.answerTime = Google_Protobuf_Duration(rounding: options.answerTime)
    subscribe.batches = true
    subscribe.jobID = jobID ?? ""
    return .with { $0.subscribe = subscribe }
  }

  private func handle(_ response: Reeve_Api_V1_OpenSessionResponse, _ outbox: Outbox<Request>) {
    switch response.event {
    case .subscribed(let event): begin(outbox, job: event.jobID)
    case .inverseOffers(let event): mailboxes.inverseOffers.post(event.offers)
    case .offers(let event): mailboxes.offered(event.offers)
    case .rescinded(let event): mailboxes.rescinded(event.offerIds)
    case .updates(let event): mailboxes.updated(event.updates, on: outbox)
    case .reply(let reply): handle(reply)
    case .batch(let batch): for response in batch.responses { handle(response, outbox) }
    // A newer master can send events that this version doesn't know.
    case .heartbeat, nil: break
    }
  }

  private func handle(_ reply: Reeve_Api_V1_SessionReply) {
    let refusal = reply.hasError ? ClusterError(reply: reply.error) : nil
    let pending = state.withLock { state in
      let pending = state.pending.removeValue(forKey: reply.serial)
      if let pending, refusal == nil { state.follow(pending, reply) }
      return pending
    }
    pending?.reply.fulfill(refusal.map { .failure($0) } ?? .success(reply))
  }

  /// Starts a new stream with the last accepted demand and all unanswered requests.
  ///
  /// Offers of the old stream are no longer valid, so declines aren't repeated.
  private func begin(_ outbox: Outbox<Request>, job: String) {
    mailboxes.begin(outbox)
    let voidRequests = state.withLock { state in
      state.outbox = outbox
      state.jobID = job
      if let progress = state.progress { outbox.post(Request.with { $0.setProgress = progress }) }
      if !state.demand.isEmpty { state.sendDemand() }
      var voidRequests: [UnansweredRequest] = []
      for (serial, pending) in state.pending.sorted(by: { $0.key < $1.key }) {
        if case .decline = pending.message.request {
          voidRequests.append(state.pending.removeValue(forKey: serial) ?? pending)
        } else {
          state.pending[serial]?.isResent = true
          outbox.post(pending.message)
        }
      }
      return voidRequests
    }
    for pending in voidRequests { pending.reply.fulfill(.success(Reply())) }
  }
}
