import Foundation
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf
import Synchronization

/// Submits the workload through the real API. Repeats each call until there is an answer.
final class Client: Sendable {
  private let address: ClusterAddress
  private let connection: Mutex<ClusterClient>
  private let record = Mutex(Record())
  private let unanswered = Mutex<[String: String]>([:])

  /// Time after which a call is repeated on another connection.
  private static let timeout = Duration.seconds(3)

  init(_ address: ClusterAddress) {
    self.address = address
    connection = Mutex(ClusterClient(address))
  }

  /// All requests and answers so far.
  var told: Record { record.withLock { $0 } }

  /// Submits a job, and cancels it, repeats it or reads its output as planned.
  @concurrent func carry(_ job: Workload.Job) async throws {
    let answer = try await insist("submit \(job.spec.id)") { try await $0.submit(job.spec) }
    record.withLock { record in
      record.acknowledged[job.spec.id] = job.spec
      if answer.tasks != job.spec.count { record.wrongAnswers.append("\(job.spec.id) is answered \(answer)") }
    }
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await self.cancel(job) }
      group.addTask { try await self.repeatSubmission(of: job) }
      group.addTask { try await self.repeatCommand(for: job) }
      group.addTask { try await self.readOutput(of: job) }
      try await group.waitForAll()
    }
  }

  private func cancel(_ job: Workload.Job) async throws {
    guard let (after, task) = job.cancel else { return }
    try await Task.sleep(for: .milliseconds(after))
    let id = job.spec.id
    record.withLock { _ = $0.cancelsSent.insert(id) }
    let ordered = try await insist("cancel \(id)") {
      try await $0.apply(.cancel, to: [TaskSelector(job: id, task: task)])
    }
    record.withLock { $0.cancelsAnswered.append((id, ordered)) }
  }

  private func readOutput(of job: Workload.Job) async throws {
    guard let read = job.read else { return }
    try await Task.sleep(for: .milliseconds(read))
    let name = job.spec.taskNames[0]
    let wanted = Reeve_Api_V1_StreamLogsRequest.with {
      $0.jobID = job.spec.id.text
      $0.taskID = name
    }
    let (text, end) = try await insist("logs \(job.spec.id)/\(name)") { client in
      let output = Shared<[UInt8]>([])
      let end = try await client.logs(wanted) { piece in output.withLock { $0 += piece.bytes } }
      return (String(decoding: output.withLock { $0 }, as: UTF8.self), end)
    }
    // Output on an unreachable node is reported as missing.
    guard end.task?.state == .completed, end.missing == nil, text != "out \(name)\n" else { return }
    record.withLock {
      $0.wrongAnswers.append("\(job.spec.id)/\(name) is done, and its output is \"\(text)\"")
    }
  }

  /// Creates a token, loses the answer, and repeats the call twice. Each effect would be a further token.
  private func repeatCommand(for job: Workload.Job) async throws {
    guard let again = job.again else { return }
    let user = job.spec.id.text
    let operation = UInt64.random(in: 0 ... .max)
    let request = Reeve_Api_V1_CreateTokenRequest.with { $0.user = user }
    let create: @concurrent @Sendable (ClusterClient) async throws -> String = { client in
      try await client.call { services in
        try await RequestIDs.$current.withValue(RequestIDs(operation: operation)) {
          try await services.cluster.createToken(request, options: services.options).token.tokenID
        }
      }
    }
    // Another fault may get in the way. Then it is unknown whether the command has arrived.
    do { try await loseAnswer(of: create, user: user) } catch let refusal as Refusal
      where refusal.code == .unavailable
    {}
    for pause in [0, again] {
      try await Task.sleep(for: .milliseconds(pause))
      let id = try await insist("token for \(user)", create)
      record.withLock { $0.tokensAnswered.append((user, id)) }
    }
  }

  /// Calls over a connection that passes no answer, and breaks it when the leader lists the user's token.
  private func loseAnswer(
    of create: @escaping @concurrent @Sendable (ClusterClient) async throws -> String,
    user: String
  ) async throws {
    try await attempt { [address] observer in
      var detour = address
      let proxy = try Proxy(to: address.addresses[0].port)
      defer { proxy.close() }
      detour.addresses = [Address(host: "127.0.0.1", port: proxy.port)]
      let client = ClusterClient(detour)
      defer { client.close() }
      _ = try await client.nodes()
      proxy.cut("", .stallDown)
      let call = Task { try await create(client) }
      defer { call.cancel() }
      var users: [String] = []
      while !users.contains(user) {
        try await Task.sleep(for: .milliseconds(100))
        users = try await observer.call {
          try await $0.cluster.listTokens(.with { $0.pageSize = 10_000 }, options: $0.options).tokens.map(
            \.user
          )
        }
      }
    }
  }

  private func repeatSubmission(of job: Workload.Job) async throws {
    guard let again = job.again else { return }
    try await Task.sleep(for: .milliseconds(again))
    let answer = try await insist("submit \(job.spec.id) again") { try await $0.submit(job.spec) }
    if !answer.isDuplicate || answer.tasks != job.spec.count {
      record.withLock { $0.wrongAnswers.append("\(job.spec.id), submitted again, is answered \(answer)") }
    }
    guard job.isImpersonated else { return }
    var other = job.spec
    other.key = ""
    do {
      let answer = try await insist("submit another \(other.id)") { [other] in try await $0.submit(other) }
      record.withLock { $0.wrongAnswers.append("another job as \(other.id) is answered \(answer)") }
    } catch let refusal as Refusal where refusal.code == .conflict {}
  }

  /// Waits until all jobs have ended.
  ///
  /// - Returns: The jobs as shown then, or at the deadline.
  @concurrent func rest(within limit: Duration) async throws -> (jobs: [Reeve_Api_V1_Job], isOver: Bool) {
    let deadline = ContinuousClock.now + limit
    while true {
      let jobs = try await insist("jobs") { try await $0.jobs() }
      let isOver = jobs.allSatisfy { $0.taskCounts.unfinished == 0 }
      if isOver || ContinuousClock.now > deadline { return (jobs, isOver) }
      try await Task.sleep(for: .milliseconds(200))
    }
  }

  /// Number of tasks that have not ended. `nil`: there is no answer.
  @concurrent func unfinished() async -> Int? {
    let jobs = try? await attempt { try await $0.jobs(.with { $0.recent = true }) }
    return jobs.map { $0.reduce(0) { $0 + $1.taskCounts.unfinished } }
  }

  /// Number of nodes that are up.
  @concurrent func nodesUp() async -> Int {
    let nodes = try? await attempt { try await $0.nodes() }
    return nodes?.count { $0.state == .up } ?? 0
  }

  /// Calls without an answer, each with its last error.
  var waiting: [String] { unanswered.withLock { $0.map { "\($0.key): \($0.value)" }.sorted() } }

  /// Repeats a call until there is an answer, even if it is a refusal.
  private func insist<R: Sendable>(
    _ what: String,
    _ body: @escaping @concurrent @Sendable (ClusterClient) async throws -> R
  ) async throws -> R {
    unanswered.withLock { $0[what] = "nothing yet" }
    defer { _ = unanswered.withLock { $0.removeValue(forKey: what) } }
    while true {
      do {
        return try await attempt(body)
      } catch let refusal as Refusal where refusal.code == .unavailable {
        unanswered.withLock { $0[what] = refusal.message }
        try await Task.sleep(for: .milliseconds(50))
      }
    }
  }

  private func attempt<R: Sendable>(
    _ body: @escaping @concurrent @Sendable (ClusterClient) async throws -> R
  ) async throws -> R {
    let client = connection.withLock { $0 }
    do {
      return try await withThrowingTaskGroup(of: R.self) { group in
        group.addTask { try await body(client) }
        group.addTask {
          try await Task.sleep(for: Self.timeout)
          throw Refusal(.unavailable, "No answer.")
        }
        defer { group.cancelAll() }
        guard let answer = try await group.next() else { throw Refusal(.unavailable, "No answer.") }
        return answer
      }
    } catch let refusal as Refusal where refusal.code == .unavailable {
      replace(client)
      throw refusal
    }
  }

  private func replace(_ client: ClusterClient) {
    let isOurs = connection.withLock { current in
      guard current === client else { return false }
      current = ClusterClient(address)
      return true
    }
    if isOurs { client.close() }
  }

  func close() { connection.withLock { $0 }.close() }
}
