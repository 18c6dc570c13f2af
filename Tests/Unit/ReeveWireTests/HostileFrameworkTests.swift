import FoundationEssentials
import ReeveCore
import ReeveModel
import ReeveTestSupport
import ReeveWire
import SwiftProtobuf
import Testing

@Suite("Wire: invalid bytes from a framework")
struct HostileFrameworkTests {
  @Test func `each message is answered or ends its stream, and other frameworks are still served`() throws {
    var tally: [Fate: Int] = [:]
    for seed in 1...600 as ClosedRange<UInt64> {
      var master = AttackedMaster(seed: seed)
      for _ in 0..<25 { try master.attack() }
      let (before, after) = (master.story.replayed, master.story.core.state)
      #expect(before == after, "seed \(seed)")
      #expect(try master.goodIsServed(), "seed \(seed)")
      tally.merge(master.tally, uniquingKeysWith: +)
    }
    // Expects all outcomes, so that some messages pass the decoder and the checks.
    for fate in Fate.allCases { #expect(tally[fate, default: 0] > 200, "\(fate): \(tally)") }
  }

  @Test func `a demand that no task can have is refused`() {
    var up = Reeve_V1_FrameworkUp()
    up.demand.shapes = [
      Reeve_V1_ShapeDemand(ShapeDemand(key: 1, resources: Resources(memory: 1 << 26), count: 1))
    ]
    let refusal = #expect(throws: Refusal.self) {
      try FrameworkRequest(wire: up, of: FrameworkInfo(id: "fw"))
    }
    #expect(refusal?.field == "shapes[0].shape")
  }

  @Test func `an accept without a task is refused with advice`() {
    var spec = JobSpec(id: "fw")
    spec.addition = "a"
    var up = Reeve_V1_FrameworkUp()
    up.accept.offers = [1]
    up.accept.tasks = Reeve_V1_JobSpec(spec)
    let refusal = #expect(throws: Refusal.self) {
      try FrameworkRequest(wire: up, of: FrameworkInfo(id: "fw"))
    }
    #expect(refusal?.field == "tasks" && refusal?.text.contains("decline the offers") == true)
  }

  @Test func `a damaged subscription is refused or read`() throws {
    var taken = 0
    for seed in 1...2_000 as ClosedRange<UInt64> {
      var random = RandomValues(seed: seed)
      var story = MasterStory()
      var subscribe = Reeve_V1_Subscribe(FrameworkInfo(id: "fw", role: "guests", user: "ada"))
      subscribe.failoverMicros = random.amount()
      let bytes: [UInt8] = try subscribe.serializedBytes()
      guard let read = try? Reeve_V1_Subscribe(serializedBytes: random.mutation(of: bytes)),
        let info = try? FrameworkInfo(wire: read), (try? info.validate()) != nil
      else { continue }
      story.turn(.frameworkSubscribed(SessionNumber(1), info))
      taken += story.sent.count { if case .welcomed = $0 { true } else { false } }
      #expect(story.replayed == story.core.state, "seed \(seed)")
    }
    #expect(taken > 200)
  }
}

/// The outcome of a message.
private enum Fate: CaseIterable {
  /// The message or batch can't be decoded, so the stream ends.
  case endsStream
  /// The message is answered before it reaches the master core.
  case malformed
  case refused
  case taken
}

/// A master with a rack of 16 cores, a correct framework and a hostile one.
private struct AttackedMaster {
  private(set) var story = MasterStory()
  private(set) var tally: [Fate: Int] = [:]
  private var random: RandomValues
  private let good = SessionNumber(50)
  private var bad = SessionNumber(100)
  private let info = FrameworkInfo(id: "bad", role: "guests", failover: .seconds(60))
  private var offers: [FrameworkOffer] = []
  private var updates: [UInt64] = []
  private var accepts = 0

  init(seed: UInt64) {
    random = RandomValues(seed: seed)
    story.connect()
    story.offer(.cores(16, memory: 64))
    story.subscribe("good", on: good)
    subscribe()
  }

  private mutating func subscribe() {
    bad = SessionNumber(bad.rawValue + 1)
    story.turn(.frameworkSubscribed(bad, info))
    offers = []
  }

  /// Sends one message, usually a damaged one.
  mutating func attack() throws {
    story.time += Int64(random.count(1...2_000))
    let bytes: [UInt8] = try message().serializedBytes()
    guard
      let read = try? Reeve_V1_FrameworkUp(
        serializedBytes: random.count(0...3) > 0 ? random.mutation(of: bytes) : bytes
      ),
      let messages = try? read.separate()
    else {
      tally[.endsStream, default: 0] += 1
      story.turn(.frameworkDisconnected(bad))
      return subscribe()
    }
    for message in messages { handle(message) }
    work()
  }

  private mutating func handle(_ message: Reeve_V1_FrameworkUp) {
    if case .heartbeat? = message.message { return }
    let request: FrameworkRequest
    do { request = try FrameworkRequest(wire: message, of: info) } catch {
      #expect(error is Refusal || error is WireError, "\(error)")
      return tally[.malformed, default: 0] += 1
    }
    // The master reads this size before it decides, so no sum in it may overflow.
    if case .accept(_, let spec, _) = request { _ = spec.wireBytesMax }
    story.say(request, on: bad)
    switch story.reply {
    case .success?: tally[.taken, default: 0] += 1
    case .failure(let refusal)?:
      tally[.refused, default: 0] += 1
      #expect(!refusal.message.isEmpty)
    case nil: Issue.record("\(request) is not answered")
    }
    note()
    // The framework has no session after `tearDown`, so it subscribes again.
    if case .tearDown = request { subscribe() }
  }

  private mutating func note() {
    offers += story.offered(on: bad)
    updates += story.updates(on: bad).map(\.id)
    for effect in story.sent {
      if case .refuseFramework(good, let refusal) = effect { Issue.record("\(refusal)") }
    }
  }

  /// The rack starts all tasks, ends some of them, and offers its free cores.
  private mutating func work() {
    let tasks = story.core.state.active.keys.map { Int($0.rawValue) }.sorted()
    let ends = tasks.filter { _ in random.bool() }
    story.report { [story] report in
      report.started = tasks.map { story.start($0) }
      report.ends = ends.map { story.end($0) }
    }
    note()
    story.offer(.cores(16 - (tasks.count - ends.count), memory: 64))
    note()
  }

  private mutating func message() throws -> Reeve_V1_FrameworkUp {
    guard random.count(0...9) == 0 else { return single() }
    let messages = random.list(2...4) { _ in 0 }.map { _ in single() }
    return try Reeve_V1_FrameworkUp.gather(messages)[0]
  }

  private mutating func single() -> Reeve_V1_FrameworkUp {
    var up = Reeve_V1_FrameworkUp()
    up.serial = random.bits(8)
    switch random.count(0...19) {
    case 0...6: up.demand.shapes = random.list(1...3) { $0.shapeDemand() }
    case 7...12: up.accept = accept()
    case 13: up.decline.offers = some()
    case 14: up.kill.tasks = ["a\(accepts)-0", random.word()]
    case 15: up.acknowledge.ids = updates
    case 16: up.reconcile.tasks = random.bool() ? [] : ["a\(accepts)-0", random.name()]
    case 17:
      up.taskMessage.task = "a\(accepts)-0"
      up.taskMessage.data = .init(random.bytes())
    case 18: up.tearDown = Reeve_V1_TearDown()
    default: up.subscribe = Reeve_V1_Subscribe(info)
    }
    return up
  }

  /// The newest offer, sometimes with a random ID.
  private mutating func some() -> [UInt64] {
    let newest = offers.last.map { [$0.id.rawValue] } ?? []
    return random.bool() ? newest : newest + [random.bits(16)]
  }

  private mutating func accept() -> Reeve_V1_Accept {
    accepts += 1
    let offer = offers.popLast()
    var spec = JobSpec(id: info.id)
    spec.addition = "a\(accepts)"
    spec.templates = [.needing(offer?.resources ?? .cores(1))]
    for i in 0..<random.count(1...max(1, min(3, offer?.count ?? 1))) {
      spec.append(name: "a\(accepts)-\(i)", template: 0, arguments: ["\(i)"], after: [])
    }
    var accept = Reeve_V1_Accept()
    accept.offers = offer.map { [$0.id.rawValue] } ?? some()
    accept.tasks = Reeve_V1_JobSpec(spec)
    return accept
  }

  /// Whether the correct framework gets an offer after the hostile one has gone.
  mutating func goodIsServed() throws -> Bool {
    story.turn(.frameworkDisconnected(bad))
    story.time += 3_600_000
    story.turn([])
    story.demand(1, of: .cores(1, memory: 1), on: good)
    var count = story.offered(on: good).count
    story.offer(.cores(16, memory: 64))
    count += story.offered(on: good).count
    return count > 0
  }
}

extension RandomValues {
  fileprivate mutating func shapeDemand() -> Reeve_V1_ShapeDemand {
    let demand = ShapeDemand(
      key: u32(),
      resources: .cores(count(0...4), memory: count(0...2)),
      constraints: bool() ? [] : ["zone!=x"],
      count: count(0...20),
      racks: bool() ? [] : ["r"],
      isPinned: count(0...4) == 0
    )
    return Reeve_V1_ShapeDemand(demand)
  }
}
