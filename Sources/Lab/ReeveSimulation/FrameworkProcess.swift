import ReeveModel

/// A framework that wants some tasks done, each of them once.
///
/// The framework crashes, declines offers or leaves them unanswered. After a crash, it returns with the same
/// ID and the state that it has written down.
struct FrameworkProcess: Sendable {
  var lifecycle = Lifecycle()
  let info: FrameworkInfo
  let template: TaskTemplate
  /// Whether the framework wants offers that name their node.
  let isPinned: Bool
  /// The progress of each task, which survives crashes.
  var tasks: [String: TaskStage]
  /// Its job, once the master has named it.
  var job: JobID?
  var connection: ConnectionID?
  var isWelcome = false
  var isDone = false
  /// The number of accepts, from which their names are made.
  var accepts = 0
  /// The nodes of the offer in which each task was sent.
  var acceptedNodes: [String: [String]] = [:]
  /// The unanswered requests on this stream, by serial number.
  var unansweredRequests: [UInt64: RequestPurpose] = [:]
  var lastSerial: UInt64 = 0
  var lastMessage: UInt64 = 0
  /// Offers that the framework hasn't answered yet.
  var hoarded: [FrameworkOffer] = []
  /// The results that the framework has received. They must not change.
  var ends: [String: TaskState] = [:]

  enum TaskStage: Hashable, Sendable {
    case toDo
    /// An accept was sent, but may not have arrived.
    case sent
    case accepted
    case ended
  }

  enum RequestPurpose: Sendable {
    case accept([String])
    case tearDown
    case other
  }

  init(_ info: FrameworkInfo, _ template: TaskTemplate, isPinned: Bool, count: Int) {
    self.info = info
    self.template = template
    self.isPinned = isPinned
    tasks = Dictionary(uniqueKeysWithValues: (0..<count).map { ("t\($0)", .toDo) })
  }

  mutating func startOver() {
    job = nil
    tasks = ["t0": .toDo]
    ends = [:]
    accepts = 0
  }

  func names(_ progress: TaskStage) -> [String] { tasks.filter { $0.value == progress }.keys.sorted() }
  var hasEnded: Bool { tasks.values.allSatisfy { $0 == .ended } }
}

/// A message between a framework and the master.
enum SimulatedFrameworkMessage: Sendable {
  case subscribe(FrameworkInfo, resuming: JobID?)
  case request(UInt64, FrameworkRequest)
  case welcome(FrameworkWelcome)
  case offers([FrameworkOffer])
  case rescinded([OfferID])
  case updates([TaskUpdate])
  case inverseOffers([FrameworkInverseOffer])
  case reply(UInt64, Result<FrameworkReply, Refusal>)
  case refused(Refusal)
}

extension Workload {
  /// Creates frameworks in the default role or another one. At least one node can take their tasks.
  mutating func makeFrameworks() -> [FrameworkProcess] {
    (0..<random.pick([0, 0, 1, 2, 4])).map { i in
      let info = FrameworkInfo(
        id: JobID("fw\(i)"),
        role: random.pick(["", "other"]),
        failover: random.chance(0.8) ? .seconds(1_000) : random.span(.zero, .seconds(20)),
        answerTime: .seconds(1)
      )
      var template = template(isTooLarge: false, isEndless: false)
      template.priority = 0
      template.placement = PlacementRequest(units: template.placement.units)
      template.memoryMax = nil
      if let rule = template.checkpoint {
        template.timeLimit = template.timeLimit.map { max($0, rule.interval) }
      }
      // Some frameworks have tasks that take a whole node.
      if random.chance(0.3) {
        template.resources = random.pick(nodes).total
        template.resources.disk = 0
        template.constraints = []
        template.placement = .none
        template.nodes = 1
        widen(&template, probability: 0.5)
      }
      return FrameworkProcess(
        info,
        template,
        isPinned: random.chance(0.3),
        count: random.within(1...30)
      )
    }
  }
}
