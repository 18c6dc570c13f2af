import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: messages to people") struct MessagingTests {
  var master = MasterStory()

  init() {
    var channel = MessageChannel(name: "chat")
    channel.ciphertext = [1]
    channel.subscriptions = [.nodeUnhealthy, .nodeDrained]
    channel.rateLimit = 100_000
    master.order(.channel(.set(channel)))
  }

  private var deliveries: [OutboundMessage] {
    master.sent.compactMap { if case .deliver(let message, _) = $0 { message } else { nil } }
  }

  private mutating func endJob() {
    var job = JobSpec.of(3)
    job.user = "ada"
    job.notes.notify.events = [.started, .ended]
    master.submit(job)
    master.order(.cancel, "j")
  }

  @Test mutating func `wherever the journal ends, a job has a message if it has ended`() throws {
    endJob()
    let entries = master.entries
    for count in 1...entries.count {
      var state = ClusterState()
      var restoration = Restoration()
      for entry in entries.prefix(count) { state.apply(entry) }
      try state.forEachPart(at: .none) { try restoration.restore($0) }
      #expect(try restoration.finish().state == state)
      master = MasterStory(after: Array(entries.prefix(count)))
      #expect(deliveries.map(\.subject) == (state.jobs.counts.ended == 3 ? ["Job j cancelled"] : []))
    }
  }

  @Test mutating func `a job that is forgotten in the turn of its end has its message`() {
    var job = JobSpec.of(1)
    job.user = "ada"
    job.notes.notify.events = [.ended]
    master.submit(job)
    let commands: [OperatorCommand] = [.cancel, .forget]
    master.turn(commands.map { .ordered(RequestNumber(1), $0, [TaskSelector(job: "j")]) })
    #expect(deliveries.count == 1 && master.core.state.jobs.jobs.isEmpty)
  }

  @Test mutating func `a message has eight tries, even with several leaders`() {
    endJob()
    var ids: [Int64] = []
    while let message = deliveries.first, ids.count < 20 {
      ids.append(message.id)
      master.turn(.deliveryEnded(message, DeliveryFailure("busy")))
      #expect(deliveries.isEmpty)
      master.time += 3_000_000
      if ids.count == 3 { master = MasterStory(after: master.entries) } else { master.turn([]) }
    }
    #expect(ids.count == 8 && Set(ids).count == 1)
  }

  @Test(.slow) mutating func `a flood of one user is bounded, and leaves room for others`() {
    let users = Array(repeating: "eve", count: 11_100) + ["ada"]
    master.turn(
      users.map { .ordered(RequestNumber(1), .channel(.test(NotifyRule(channel: "chat"), user: $0)), []) }
    )
    var counts: [String: Int] = [:]
    master.core.state.forEachPart(at: .none) { part in
      guard case .messages(.recorded(let messages)) = part else { return }
      for message in messages { counts["\(message.user) \(message.state)", default: 0] += 1 }
    }
    #expect(counts == ["eve pending": 1_000, "eve failed": 10_000, "ada pending": 1])
  }

  @Test mutating func `a node that stays unhealthy causes one message with its problem`() {
    master.connect()
    let node = master.place("n1")
    func messages(after healths: NodeHealth...) -> [String] {
      for health in healths {
        let status = NodeStatus(number: node, name: "n1", state: .up, total: .cores(4), health: health)
        master.report { $0.nodes = [status] }
      }
      master.time += 4_000
      master.turn([])
      let sent = deliveries
      master.turn(sent.map { .deliveryEnded($0, nil) })
      return sent.map { "\($0.subject):\($0.text.split(separator: ":").last ?? "")" }
    }
    #expect(messages(after: NodeHealth(problem: "slow"), .healthy).isEmpty)
    #expect(messages(after: NodeHealth(problem: "2MiB free")) == ["Node n1 unhealthy: 2MiB free"])
    #expect(messages(after: NodeHealth(problem: "1MiB free")).isEmpty)
    #expect(messages(after: .healthy, NodeHealth(problem: "notice", interruption: .draining)).isEmpty)
    #expect(messages(after: .healthy, NodeHealth(problem: "no GPU")) == ["Node n1 unhealthy: no GPU"])
  }

  @Test mutating func `a node that flaps for ten minutes causes about one message per minute`() {
    master.connect()
    _ = master.place("n1")
    var count = 0
    for step in 0..<300 {
      master.time += 2_000
      master.order(step % 2 == 0 ? .drain(["n1"], within: nil) : .resume(["n1"]))
      count += deliveries.count
      master.turn(deliveries.map { .deliveryEnded($0, nil) })
    }
    #expect((10...15).contains(count))
  }

  @Test mutating func `the message about a short drain has its reason`() {
    master.connect()
    _ = master.place("n1")
    master.order(.drain(["n1"], within: nil, reason: "fan"))
    master.order(.resume(["n1"]))
    master.time += 3_000
    master.turn()
    #expect(deliveries.map(\.text) == ["n1 in rack r: fan (resumed again)"])
  }
}
