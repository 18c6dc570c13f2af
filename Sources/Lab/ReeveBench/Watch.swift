import Glibc
import NIOCore
import NIOPosix
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import Synchronization

/// Measures a busy cluster, with and without many HTTP clients that watch it.
struct WatchScenario: Scenario {
  let name = "watch"
  let summary = "Delay and cost of events with 1,000 watching clients"

  /// The number of tasks that run at the same time, each for a second.
  private static let slots = 5_000
  private static let nodes = 100
  private static let time = Duration.seconds(10)

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    var busySetting = setting
    busySetting.nodes = Self.nodes
    busySetting.isVirtual = true
    busySetting.runTime = "1s"
    busySetting.cpus = "\(Self.slots / Self.nodes)"
    busySetting.memory = "64GiB"
    try await BenchCluster.with(busySetting) { cluster in
      let jobs = (0..<4).map { _ in JobSpec.trues(60_000 * setting.repeats) }
      for job in jobs { _ = try await cluster.client.submit(job) }
      try await Task.sleep(for: .seconds(3))
      var unwatched = [Double]()
      var watched = [Double]()
      let ages = Ages()
      let accounts = ProcessCosts(cluster)
      for _ in 0..<setting.repeats {
        unwatched.append(try await rate(cluster))
        let memoryBefore = cluster.masterMemory
        let topics = Self.topics(of: jobs)
        let audience = try await Audience(cluster, topics, ages)
        try await Task.sleep(for: .seconds(1))
        ages.begin()
        watched.append(try await accounts.during { try await rate(cluster) })
        ages.end()
        let memoryGrowth = cluster.masterMemory - memoryBefore
        report(Figure("watch.master_memory_per_client", Double(memoryGrowth) / Double(topics.count), "KiB"))
        await audience.leave()
      }
      let tasks = watched.reduce(0, +) * Self.time.seconds
      accounts.reportFigures(name, tasks: Int(tasks), report)
      let events = ages.all
      report(Figure("watch.tasks_per_second", Samples(watched).median, "tasks/s"))
      report(Figure("watch.of_unwatched", Samples(watched).median / Samples(unwatched).median, "×"))
      report(
        Figure(
          "watch.events_per_second",
          Double(events.count) / Self.time.seconds / Double(setting.repeats),
          "events/s"
        )
      )
      report(Figure("watch.event_age_p50", Samples(events).median, "ms"))
      report(Figure("watch.event_age_p99", Samples(events).percentile(99), "ms"))
    }
  }

  /// The topic of each client.
  private static func topics(of jobs: [JobSpec]) -> [String] {
    let topicQueries = (0..<900).map { $0 % 2 == 0 ? "overview=true" : "jobIds=\(jobs[$0 % jobs.count].id)" }
    return topicQueries
      + (0..<100).map { "tasks=\(jobs[0].id)/\(jobs[0].taskName(at: $0 * 100, TaskLayout(of: jobs[0])))" }
  }

  /// Measures the number of tasks that end per second.
  private func rate(_ cluster: BenchCluster) async throws -> Double {
    let start = ContinuousClock.now
    let endedBefore = try await cluster.client.overview().taskCounts.ended
    try await Task.sleep(for: Self.time)
    let endedAfter = try await cluster.client.overview().taskCounts.ended
    return Double(endedAfter - endedBefore) / (ContinuousClock.now - start).seconds
  }
}

/// Many connections, each to a stream of events.
private final class Audience: Sendable {
  private let connections: [any NIOCore.Channel]

  init(_ cluster: BenchCluster, _ topics: [String], _ ages: Ages) async throws {
    guard let master = try await cluster.client.masters().first else {
      throw Refusal(.unavailable, "no leader found")
    }
    let address = try Address(parsing: master.httpAddress)
    let token = try Token.read(cluster.variables["REEVE_TOKEN_FILE"] ?? "")
    var connections: [any NIOCore.Channel] = []
    for topic in topics {
      let request =
        "GET /v1/topics:watch?\(topic) HTTP/1.1\r\nHost: \(address)\r\nAccept: text/event-stream\r\n"
        + "Authorization: Bearer \(token.text)\r\n\r\n"
      let connection = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
        .channelInitializer { $0.pipeline.addHandler(EventReader(ages)) }
        .connect(host: address.host, port: address.port).get()
      try await connection.writeAndFlush(ByteBuffer(string: request))
      connections.append(connection)
    }
    self.connections = connections
  }

  func leave() async { for connection in connections { try? await connection.close() } }
}

/// The age of events at their arrival, in milliseconds.
private final class Ages: Sendable {
  private let state = Mutex<(isCounting: Bool, ages: [Double])>((false, []))

  var all: [Double] { state.withLock { $0.ages } }
  func begin() { state.withLock { $0.isCounting = true } }
  func end() { state.withLock { $0.isCounting = false } }
  func recordAge(_ age: Double) { state.withLock { if $0.isCounting { $0.ages.append(age) } } }
}

/// Reads the time at which events were created.
private final class EventReader: ChannelInboundHandler, Sendable {
  typealias InboundIn = ByteBuffer
  private let ages: Ages
  private static let mark = Array(#""eventTime":""#.utf8)
  /// The length of the date in a timestamp such as `2026-12-21T08:52:13.792Z`, with the `T`.
  private static let dateLength = 11

  init(_ ages: Ages) { self.ages = ages }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = unwrapInboundIn(data).readableBytesView
    // The time is the last field of an event.
    guard let end = bytes.lastIndex(of: UInt8(ascii: "Z")),
      let quote = bytes[..<end].lastIndex(of: UInt8(ascii: "\"")),
      bytes[...quote].suffix(Self.mark.count).elementsEqual(Self.mark)
    else { return }
    // A whole second has no fraction.
    let digits = bytes[quote + 1 + Self.dateLength..<end].map { Int($0) - 48 } + [0, 0, 0, 0]
    let hours = digits[0] * 10 + digits[1]
    let minutes = hours * 60 + digits[3] * 10 + digits[4]
    let seconds = minutes * 60 + digits[6] * 10 + digits[7]
    let createdMillis = seconds * 1_000 + digits[9] * 100 + digits[10] * 10 + digits[11]
    let now = Int(BootClock().now().wall.microseconds / 1_000 % 86_400_000)
    // Events from before midnight are skipped, because they seem to come from the future.
    if now >= createdMillis { ages.recordAge(Double(now - createdMillis)) }
  }
}
