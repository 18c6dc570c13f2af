import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: data locality") struct RackLocalityTests {
  /// Three nodes with two cores. Node 1 has 100 bytes of `a`, node 2 has 100 of `b` and 60 of `c`.
  var story = RackStory.rack([1, 2, 3], .cores(2), .ofLocality)

  init() {
    for (node, items) in [(1, [DataItem.file("a")]), (2, [DataItem.file("b"), DataItem.file("c", 60)])] {
      var report = NodeReport()
      report.data.stored = items
      story.at(1, .nodeReported(SessionNumber(UInt64(node)), NodeNumber(UInt32(node)), report))
    }
  }

  private mutating func launch(
    _ attempts: [AttemptID],
    reading inputs: String...,
    at time: Int64,
    batch: UInt64
  ) {
    let template = TaskTemplate(command: ["run"], resources: .cores(1), inputs: inputs).numbered(
      TemplateNumber(UInt32(batch))
    )
    story.at(
      time,
      .masterOrdered(1, .launch(batch, .of(attempts, as: template.number, carrying: [template])))
    )
  }

  private mutating func start(_ attempts: [AttemptID], on node: NodeNumber, at time: Int64) {
    let report = NodeReport(starts: attempts.map { $0.start(on: node) })
    story.at(time, .nodeReported(SessionNumber(UInt64(node.rawValue)), node, report))
  }

  private mutating func end(_ attempt: AttemptID, on node: NodeNumber, at time: Int64) {
    story.at(
      time,
      .nodeReported(SessionNumber(UInt64(node.rawValue)), node, NodeReport(ends: [attempt.end(on: node)]))
    )
  }

  @Test mutating func `a launch goes to the node with most of its input`() {
    launch([1], reading: "a", at: 2, batch: 1)
    #expect(story.launched == [1: [1]])
    launch([2], reading: "a", "b", "c", at: 3, batch: 2)
    #expect(story.launched == [2: [2]])
    launch([3], reading: "c", at: 4, batch: 3)
    #expect(story.launched == [2: [3]])
  }

  @Test mutating func `a launch waits up to 1 s for a full node with its input`() {
    launch([1, 2], reading: "a", at: 2, batch: 1)
    #expect(story.launched == [1: [1, 2]])
    launch([3], reading: "a", at: 10, batch: 2)
    #expect(story.launched == [:])
    #expect(story.core.nextDeadline.map { $0 <= Now.ms(1_010).boot } == true)
    // Other launches start meanwhile.
    launch([4], reading: "nowhere", at: 20, batch: 3)
    #expect(story.launched.values.flatMap(\.self) == [4])
    story.at(1_010)
    #expect(story.launched.values.flatMap(\.self) == [3] && story.launched[1] == nil)
  }

  @Test mutating func `a launch that waits for a node with its input gets the next free slot there`() {
    launch([1, 2], reading: "a", at: 2, batch: 1)
    start([1, 2], on: 1, at: 3)
    launch([3], reading: "a", at: 10, batch: 2)
    end(1, on: 1, at: 400)
    #expect(story.launched == [1: [3]])
  }

  @Test mutating func `if slots become free often, a launch waits for twice their interval`() {
    // A task ends on node 1 every 100 ms.
    launch([1, 2], reading: "a", at: 2, batch: 1)
    start([1, 2], on: 1, at: 3)
    var next: AttemptID = 3
    for time in stride(from: 100 as Int64, through: 800, by: 100) {
      end(AttemptID(next.rawValue - 2), on: 1, at: time)
      launch([next], reading: "a", at: time + 1, batch: next.rawValue)
      #expect(story.launched == [1: [next]])
      start([next], on: 1, at: time + 2)
      next = AttemptID(next.rawValue + 1)
    }
    launch([50], reading: "a", at: 810, batch: 50)
    #expect(story.launched == [:])
    story.at(1_000)
    #expect(story.launched == [:])
    story.at(1_015)
    #expect(story.launched.values.flatMap(\.self) == [50])
  }

  @Test mutating func `a launch on another node takes its data there for later ones`() {
    launch([1, 2], reading: "a", at: 2, batch: 1)
    launch([3, 4, 5], reading: "a", at: 10, batch: 2)
    #expect(story.launched == [:])
    story.at(1_010)
    #expect(story.launched.count == 1 && story.launched.values.flatMap(\.self) == [3, 4])
    // Two nodes have the data or fetch it. Attempt 5 waits for one of them.
    story.at(1_500)
    #expect(story.launched == [:])
    end(1, on: 1, at: 1_600)
    #expect(story.launched == [1: [5]])
  }

  @Test mutating func `a node that refuses a launch doesn't count as having its data`() {
    launch([1, 2], reading: "a", at: 2, batch: 1)
    launch([3], reading: "a", at: 10, batch: 2)
    story.at(1_010)
    let elsewhere = story.launched.keys.first ?? 0
    let session = SessionNumber(UInt64(elsewhere.rawValue))
    story.at(
      1_020,
      .nodeReported(session, elsewhere, NodeReport(refused: [AttemptID(3).named]))
    )
    #expect(story.core.violations() == [])
    end(1, on: 1, at: 1_030)
    #expect(story.launched == [1: [3]])
  }

  @Test mutating func `a free slot goes to a launch with local data before earlier ones`() {
    launch([1, 2], reading: "a", at: 2, batch: 1)
    launch([3, 4], reading: "b", at: 3, batch: 2)
    launch([5], reading: "nowhere", at: 4, batch: 3)
    launch([7], reading: "a", at: 10, batch: 4)
    launch([6], reading: "nowhere", at: 20, batch: 5)
    launch([8], reading: "b", at: 1_000, batch: 6)
    // Attempt 7 may go to any node by now, but later launches may still overtake it.
    end(3, on: 2, at: 1_500)
    #expect(story.launched == [2: [8]])
    // The master can find another node for the launch that was passed.
    #expect(story.report.returned == [AttemptID(7).named])
  }

  @Test mutating func `without a master, a launch can be overtaken for twice the locality wait`() {
    launch([1, 2], reading: "a", at: 2, batch: 1)
    launch([3, 4], reading: "b", at: 3, batch: 2)
    launch([5, 6], reading: "nowhere", at: 4, batch: 3)
    launch([7], reading: "nowhere", at: 5, batch: 4)
    launch([8, 9, 10, 11], reading: "b", at: 6, batch: 5)
    story.at(7, .masterDisconnected(1))
    end(3, on: 2, at: 1_000)
    #expect(story.launched == [2: [8]])
    end(4, on: 2, at: 2_900)
    #expect(story.launched == [2: [9]])
    end(8, on: 2, at: 3_100)
    #expect(story.launched == [2: [7]])
  }

  @Test mutating func `launches without inputs start at once`() {
    story.at(2, .masterOrdered(1, .launch(1, .of([1, 2, 3], as: 1, carrying: [oneCore]))))
    #expect(story.launched.values.reduce(0) { $0 + $1.count } == 3)
  }

  @Test mutating func `a recall returns the last launch of a shape, with or without inputs`() {
    story.at(2, .masterOrdered(1, .ask([.cores(2)])))
    let whole = TaskTemplate(command: ["run"], resources: .cores(2)).numbered(1)
    let reading = TaskTemplate(command: ["run"], resources: .cores(2), inputs: ["a"]).numbered(2)
    story.at(3, .masterOrdered(1, .launch(1, .of([1, 2, 3], as: 1, carrying: [whole]))))
    story.at(4, .masterOrdered(1, .launch(2, .of([4], as: 2, carrying: [reading]))))
    story.at(5, .masterOrdered(1, .launch(3, .of([5], as: 1))))
    story.at(6, .masterOrdered(1, .recall(1, of: 0)))
    #expect(story.report.returned == [AttemptID(5).named])
    #expect(story.report.offer?.backlog.map(\.count) == [1])
    story.at(7, .masterOrdered(1, .recall(1, of: 0)))
    #expect(story.report.returned == [AttemptID(4).named])
  }

  @Test(arguments: [("a", 1), ("unknown", 3)] as [(String, NodeNumber)])
  mutating func `a suggestion is followed unless a free node has more of the input`(
    input: String,
    node: NodeNumber
  ) {
    var commands = RackCommands.launch(
      1,
      .of([1], as: 1, carrying: [TaskTemplate.reading(input).numbered(1)])
    )
    commands.suggestions = [NodeSuggestion(attempt: 1, node: 3, cause: .nearData)]
    story.at(2, .masterOrdered(1, commands))
    #expect(story.launched == [node: [1]])
  }
}

extension RackSettings {
  fileprivate static let ofLocality = RackSettings(
    figuresInterval: .zero,
    batchInterval: .zero,
    acknowledgeWithin: .zero,
    localityWait: .seconds(1)
  )
}

@Suite("Slot release rates") struct SlotReleaseRatesTests {
  @Test func `the wait follows the release rate of the nodes, and is longest if it is unknown`() {
    var paces = SlotReleaseRates()
    #expect(paces.wait(for: [0], atMost: .seconds(3), at: Now.ms(0).boot) == .seconds(3))
    for time in stride(from: 0 as Int64, through: 2_000, by: 200) {
      paces.ended(on: 0, at: Now.ms(time).boot)
      paces.ended(on: 1, at: Now.ms(time).boot)
    }
    let one = paces.wait(for: [0], atMost: .seconds(3), at: Now.ms(2_000).boot)
    let two = paces.wait(for: [0, 1], atMost: .seconds(3), at: Now.ms(2_000).boot)
    #expect(one == .milliseconds(400) && two == .milliseconds(200))
    #expect(paces.wait(for: [0], atMost: .seconds(3), at: Now.ms(6_000).boot) == .milliseconds(200))
    #expect(paces.wait(for: [0], atMost: .zero, at: Now.ms(6_000).boot) == .zero)
  }
}
