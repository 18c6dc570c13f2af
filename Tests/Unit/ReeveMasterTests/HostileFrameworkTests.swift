import FoundationEssentials
import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveMaster
import ReeveModel
import ReeveTestSupport
import SwiftProtobuf
import Testing

private typealias Request = Reeve_Api_V1_OpenSessionRequest

@Suite("Invalid bytes from a framework")
struct HostileFrameworkTests {
  @Test(.slow) func `each message is answered or ends its stream, and other frameworks are still served`()
    throws
  {
    var tally: [Fate: Int] = [:]
    for seed in 1...600 as ClosedRange<UInt64> {
      var master = AttackedMaster(seed: seed)
      for _ in 0..<25 { try master.attack() }
      let before = master.story.replayed
      let after = master.story.core.state
      #expect(before == after, "seed \(seed)")
      #expect(try master.goodIsServed(), "seed \(seed)")
      tally.merge(master.tally, uniquingKeysWith: +)
    }
    // Expects all outcomes, so that some messages pass the decoder and the checks.
    for fate in Fate.allCases { #expect(tally[fate, default: 0] > 200, "\(fate): \(tally)") }
  }

  @Test func `a demand that no task can have is refused`() {
    let request = Request.with { $0.setDemand.demands = [.with { $0.resources.memoryBytes = 1 << 26 }] }
    let refusal = #expect(throws: Refusal.self) { try FrameworkRequest(request, of: "fw") }
    #expect(refusal?.field == "demands[0].resources")
  }

  @Test func `an accept without a task is refused with advice`() {
    let request = Request.with { $0.accept.offerIds = [1] }
    let refusal = #expect(throws: Refusal.self) { try FrameworkRequest(request, of: "fw") }
    #expect(refusal?.field == "tasks" && refusal?.text.contains("decline offers") == true)
  }

  @Test(.slow) func `a damaged subscription is refused or read`() throws {
    var taken = 0
    for seed in 1...2_000 as ClosedRange<UInt64> {
      var random = SeededRandom(seed)
      var story = MasterStory()
      var subscribe = Reeve_Api_V1_Subscribe.with {
        $0.frameworkID = "fw"
        $0.role = "guests"
      }
      subscribe.failoverTimeout.seconds = 1 << random.number(in: 0...30)
      let bytes: [UInt8] = try subscribe.serializedBytes()
      guard let read = try? Reeve_Api_V1_Subscribe(serializedBytes: random.mutation(of: bytes)),
        let info = try? FrameworkInfo(read)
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
  private var random: SeededRandom
  private let good = SessionNumber(50)
  private var bad = SessionNumber(100)
  private let info = FrameworkInfo(id: "bad", role: "guests", failover: .seconds(60))
  private var offers: [FrameworkOffer] = []
  private var updates: [UInt64] = []
  private var accepts = 0

  init(seed: UInt64) {
    random = SeededRandom(seed)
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
    story.time += Int64(random.number(in: 1...2_000))
    let bytes: [UInt8] = try message().serializedBytes()
    let sent = random.number(in: 0...3) > 0 ? random.mutation(of: bytes) : bytes
    guard let read: Request = try? APISchema.shared.decode(sent) else {
      tally[.endsStream, default: 0] += 1
      story.turn(.frameworkDisconnected(bad))
      return subscribe()
    }
    for message in read.unbatched { handle(message) }
    work()
  }

  private mutating func handle(_ message: Request) {
    if case .heartbeat? = message.request { return }
    let request: FrameworkRequest
    do { request = try FrameworkRequest(message, of: info.id) } catch {
      #expect(!error.message.isEmpty)
      return tally[.malformed, default: 0] += 1
    }
    // The master reads this size before it decides, so no sum in it may overflow.
    if case .accept(_, let spec, _, _) = request { _ = spec.wireBytesMax }
    story.say(request, on: bad)
    if case .locate = request, story.reply == nil { story.report { $0.data.lastAnswered = .max } }
    switch story.reply {
    case .success?: tally[.taken, default: 0] += 1
    case .failure(let refusal)?:
      tally[.refused, default: 0] += 1
      #expect(!refusal.message.isEmpty)
    case nil: Issue.record("\(request) is not answered")
    }
    recordEffects()
    // The framework has no session after `tearDown`, so it subscribes again.
    if case .tearDown = request { subscribe() }
  }

  private mutating func recordEffects() {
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
    recordEffects()
    story.offer(.cores(16 - (tasks.count - ends.count), memory: 64))
    recordEffects()
  }

  private mutating func message() -> Request {
    guard random.number(in: 0...9) == 0 else { return single() }
    return .with { $0.batch.requests = (0..<random.number(in: 2...4)).map { _ in single() } }
  }

  private mutating func single() -> Request {
    var request = Request()
    request.serial = random.next() & 0xff
    switch random.number(in: 0...21) {
    case 0...6: request.setDemand.demands = (0..<random.number(in: 1...3)).map { _ in random.demand() }
    case 7...12: request.accept = accept()
    case 13: request.decline.offerIds = some()
    case 14: request.kill.taskIds = ["a\(accepts)-0", random.bool() ? "" : "ä→"]
    case 15: request.acknowledge.updateIds = updates
    case 16: request.reconcile.taskIds = random.bool() ? [] : ["a\(accepts)-0", "other"]
    case 17:
      request.sendMessage = .with {
        $0.taskID = "a\(accepts)-0"
        $0.line = Data("a line".utf8)
      }
    case 18: request.tearDown = Reeve_Api_V1_TearDown()
    case 19: request.locate.inputs = ["scenes:a", "b"]
    case 20:
      request.setProgress = .with {
        $0.unit = "calls"
        $0.total = .max
        $0.completed = 7
      }
    default: request.subscribe.frameworkID = info.id.text
    }
    return request
  }

  /// The newest offer, sometimes with a random ID.
  private mutating func some() -> [UInt64] {
    let newest = offers.last.map { [$0.id.rawValue] } ?? []
    return random.bool() ? newest : newest + [random.next() & 0xffff]
  }

  private mutating func accept() -> Reeve_Api_V1_AcceptOffers {
    accepts += 1
    let offer = offers.popLast()
    let size = Reeve_Api_V1_Resources(offer?.resources ?? .cores(1))
    var accept = Reeve_Api_V1_AcceptOffers()
    accept.requestID = "a\(accepts)"
    accept.offerIds = offer.map { [$0.id.rawValue] } ?? some()
    for i in 0..<random.number(in: 1...max(1, min(3, offer?.count ?? 1))) {
      var task = Reeve_Api_V1_TaskSpec()
      task.taskID = "a\(accepts)-\(i)"
      task.command = ["work", "\(i)"]
      task.cpus = size.cpus
      task.memoryBytes = size.memoryBytes
      accept.tasks.append(task)
    }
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

extension SeededRandom {
  fileprivate mutating func bool() -> Bool { next() & 1 == 1 }

  fileprivate mutating func demand() -> Reeve_Api_V1_Demand {
    var demand = Reeve_Api_V1_Demand()
    demand.key = UInt32.max >> number(in: 0...32)
    demand.resources = Reeve_Api_V1_Resources(.cores(number(in: 0...4), memory: number(in: 0...2)))
    demand.constraints = bool() ? [] : [Reeve_Api_V1_Constraint("zone!=x" as AttributeConstraint)]
    demand.count = Int32(number(in: 0...20))
    demand.preferredRacks = bool() ? [] : ["r"]
    demand.pinned = number(in: 0...4) == 0
    return demand
  }
}
