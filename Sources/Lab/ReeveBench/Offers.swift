import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveFramework
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// Measures how soon a framework is offered a free slot, and how many offers it can answer.
struct OffersScenario: Scenario {
  let name = "offers"
  let summary = "Time until a framework is offered a free slot; offers/s"

  private static let turns = 200
  /// The number of keys in a demand, which is slightly below the limit.
  private static let keysPerDemand: UInt32 = 250
  /// The number of offers that are answered together, and then requested again together.
  private static let offersPerBatch = 100
  private static let answers = 20_000

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    var variedSetting = setting
    variedSetting.nodes = 1
    variedSetting.racks = 1
    variedSetting.isVirtual = true
    variedSetting.cpus = "1"
    variedSetting.memory = "1GiB"
    variedSetting.runTime = "20ms"
    try await BenchCluster.with(variedSetting) { cluster in
      Self.reportFigures("freed", try await Self.letGo(on: cluster), report)
      Self.reportFigures("ended", try await Self.ended(on: cluster), report)
    }
    var largeSetting = setting
    largeSetting.nodes = 50
    largeSetting.isVirtual = true
    largeSetting.cpus = "64"
    largeSetting.memory = "64GiB"
    try await BenchCluster.with(largeSetting) { cluster in
      try await Self.with(["busy"], on: cluster) { frameworks in
        // The first run is a warm-up.
        _ = try await Self.rate(of: frameworks[0], Self.makePerOfferResponder(Self.accept))
        let accounts = ProcessCosts(cluster)
        var rates: [Double] = []
        for _ in 0..<setting.repeats {
          rates.append(
            try await accounts.during {
              try await Self.rate(of: frameworks[0], Self.makePerOfferResponder(Self.accept))
            }
          )
        }
        report(Figure("offers.answered_per_second", Samples(rates).median, "1/s"))
        report(Figure("offers.answered_per_second_max", Samples(rates).maximum, "1/s"))
        accounts.reportFigures("offers", tasks: setting.repeats * Self.answers, report)
        rates = []
        for _ in 0..<setting.repeats {
          rates.append(
            try await Self.rate(of: frameworks[0], isDeclined: true, Self.makePerOfferResponder(Self.decline))
          )
        }
        report(Figure("offers.declined_per_second", Samples(rates).median, "1/s"))
        rates = []
        for _ in 0..<setting.repeats {
          rates.append(try await Self.rate(of: frameworks[0], Self.acceptTogether))
        }
        report(Figure("offers.answered_together_per_second", Samples(rates).median, "1/s"))
      }
    }
  }

  private static func reportFigures(
    _ variant: String,
    _ samples: Samples,
    _ report: @Sendable (Figure) -> Void
  ) {
    report(Figure("offers.\(variant)_to_offer_p50", samples.median * 1e3, "ms"))
    report(Figure("offers.\(variant)_to_offer_p99", samples.percentile(99) * 1e3, "ms"))
  }

  /// Runs `body` with frameworks of these ids.
  private static func with<R: Sendable>(
    _ ids: [String],
    on cluster: BenchCluster,
    _ subscribed: [Framework] = [],
    _ body: @Sendable ([Framework]) async throws -> R
  ) async throws -> R {
    guard subscribed.count < ids.count else { return try await body(subscribed) }
    var options = FrameworkOptions(id: ids[subscribed.count])
    options.environment = cluster.variables
    return try await Framework.with(options) { try await with(ids, on: cluster, subscribed + [$0], body) }
  }

  private static let slot = ReeveFramework.Resources(cpus: 1, memoryBytes: 1 << 20)

  /// Measures how soon a framework is offered the only slot, after another one has dropped its demand.
  private static func letGo(on cluster: BenchCluster) async throws -> Samples {
    try await with(["one", "two"], on: cluster) { frameworks in
      var offers = frameworks.map { $0.offers.makeAsyncIterator() }
      try await frameworks[0].demand([Demand(resources: slot, count: 1)])
      guard await offers[0].next() != nil else { throw noOffer }
      var waitTimes: [Double] = []
      for turn in 0..<turns {
        let from = turn % 2
        let to = (turn + 1) % 2
        // This framework wants the slot, and waits for it.
        try await frameworks[to].demand([Demand(key: UInt32(turn), resources: slot, count: 1)])
        let letGo = ContinuousClock.now
        async let demandWithdrawal: Void = frameworks[from].demand([])
        guard await offers[to].next() != nil else { throw noOffer }
        waitTimes.append((ContinuousClock.now - letGo).seconds)
        try await demandWithdrawal
      }
      return Samples(waitTimes)
    }
  }

  /// Measures how soon a framework is offered the only slot, after a task of another one has ended.
  private static func ended(on cluster: BenchCluster) async throws -> Samples {
    try await with(["three", "four"], on: cluster) { frameworks in
      let drains = frameworks.map { framework in Task { for await _ in framework.updates {} } }
      defer { for drain in drains { drain.cancel() } }
      var offers = frameworks.map { $0.offers.makeAsyncIterator() }
      try await frameworks[0].demand([Demand(resources: slot, count: 1)])
      guard var openOffer = await offers[0].next() else { throw noOffer }
      var waitTimes: [Double] = []
      for turn in 0..<turns {
        let from = turn % 2
        let to = (turn + 1) % 2
        let task = TaskSpec(id: "turn-\(turn)", command: ["true"], resources: slot)
        try await frameworks[from].accept(openOffer, [task])
        try await frameworks[to].demand([Demand(key: UInt32(turn), resources: slot, count: 1)])
        guard let next = await offers[to].next() else { throw noOffer }
        let receivedAt = BootClock().now().wall
        openOffer = next
        let selector = TaskSelector(job: from == 0 ? "three" : "four", task: task.taskID)
        let end = try await cluster.client.task(selector, details: false).endTime.wall
        waitTimes.append(Double(receivedAt.microseconds - end.microseconds) / 1e6)
      }
      return Samples(waitTimes)
    }
  }

  private static let noOffer = Refusal(.unavailable, "the framework ended without getting an offer")

  /// Measures how many offers a framework answers per second.
  ///
  /// Answered offers are requested again at once. A declined key rests for a while, so the next demand has
  /// another key.
  private static func rate(
    of framework: Framework,
    isDeclined: Bool = false,
    _ answer: @escaping Answer
  ) async throws -> Double {
    let drain = Task { for await _ in framework.updates {} }
    defer { drain.cancel() }
    let start = ContinuousClock.now
    let (answered, offerContinuation) = AsyncStream.makeStream(of: ArraySlice<Offer>.self)
    offerContinuation.yield([])
    let (failure, failed) = AsyncThrowingStream.makeStream(of: Never.self)
    let count = try await withThrowingTaskGroup(of: Int.self) { group in
      group.addTask {
        for try await _ in failure {}
        return 0
      }
      group.addTask {
        try await requestSlices(of: framework, renewing: isDeclined, answered)
        return 0
      }
      group.addTask {
        defer {
          offerContinuation.finish()
          failed.finish()
        }
        return await answerAll(of: framework) { part in
          do {
            try await answer(framework, part)
            offerContinuation.yield(part)
          } catch { failed.finish(throwing: error) }
        }
      }
      return try await group.reduce(0, +)
    }
    let rate = Double(count) / (ContinuousClock.now - start).seconds
    try await framework.demand([])
    return rate
  }

  /// - Returns: the number of answered offers.
  private static func answerAll(
    of framework: Framework,
    _ answer: @escaping @Sendable (ArraySlice<Offer>) async -> Void
  ) async -> Int {
    await withTaskGroup(of: Void.self) { group in
      var offers = framework.offers.makeAsyncIterator()
      var count = 0
      while count < answers, let batch = await offers.next() {
        count += batch.count
        for first in stride(from: 0, to: batch.count, by: offersPerBatch) {
          group.addTask { await answer(batch[first..<min(first + offersPerBatch, batch.count)]) }
        }
      }
      return count
    }
  }

  /// Requests a slice for each key, again and again.
  private static func requestSlices(
    of framework: Framework,
    renewing: Bool,
    _ answered: AsyncStream<ArraySlice<Offer>>
  ) async throws {
    var newDemands = (0..<keysPerDemand).map { key in
      Demand(key: key, resources: .init(cpus: 0.01, memoryBytes: Int64(key % 16 + 1) << 20), count: 1)
    }
    for await offers in answered {
      for offer in offers where renewing {
        newDemands[Int(offer.demandKey % keysPerDemand)].key = offer.demandKey &+ keysPerDemand
      }
      try await framework.demand(newDemands)
    }
  }

  private typealias Answer = @Sendable (Framework, ArraySlice<Offer>) async throws -> Void

  /// Answers each offer separately.
  private static func makePerOfferResponder(
    _ answer: @escaping @Sendable (Framework, Offer) async throws -> Void
  )
    -> Answer
  {
    { framework, offers in
      try await withThrowingTaskGroup(of: Void.self) { group in
        for offer in offers { group.addTask { try await answer(framework, offer) } }
        try await group.waitForAll()
      }
    }
  }

  private static func task(for offer: Offer) -> TaskSpec {
    TaskSpec(id: "t\(offer.offerID)", command: ["true"], resources: offer.resources)
  }

  @Sendable private static func accept(_ framework: Framework, _ offer: Offer) async throws {
    try await framework.accept([offer], [task(for: offer)], as: "a\(offer.offerID)")
  }

  /// Answers all offers of a rack together, with a task for each offer.
  @Sendable private static func acceptTogether(_ framework: Framework, _ offers: ArraySlice<Offer>)
    async throws
  {
    for (rack, offers) in Dictionary(grouping: offers, by: \.rack) {
      try await framework.accept(offers, offers.map { task(for: $0) }, as: "a\(offers[0].offerID)-\(rack)")
    }
  }

  @Sendable private static func decline(_ framework: Framework, _ offer: Offer) async throws {
    try await framework.decline([offer])
  }
}
