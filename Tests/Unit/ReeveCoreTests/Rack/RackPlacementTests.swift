import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: placement") struct RackPlacementTests {
  var story = RackStory.rack([1, 2])

  @Test mutating func `launches are sent together, and their template once in each session`() {
    story.at(1, .masterOrdered(1, .launch(1, .of([1, 2], as: 1, carrying: [oneCore]))))
    let own = oneCore.template.numbered(0)
    #expect(story.commands == [1: .launch(.of([1, 2], as: 0, carrying: [own]))])
    story.at(2, .masterOrdered(1, .launch(2, .of([3], as: 1))))
    #expect(story.commands == [1: .launch(.of([3], as: 0))])
    story.at(3, .nodeConnected(3, .node(1, .cores(8))))
    #expect(story.commands == [1: .launch(.of([1, 2, 3], as: 0, carrying: [own]))])
  }

  @Test mutating func `an offer names the last batch that it includes`() {
    story.at(1, .masterOrdered(1, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    story.at(20)
    #expect(story.report.countedIn == 1)
    #expect(story.offered == [1: .cores(7)])
  }

  @Test mutating func `the fullest node that fits is used first, or the one with the lowest number`() {
    story.at(1, .masterOrdered(1, .launch(1, .of([1], as: 4, carrying: [fourCores, oneCore]))))
    #expect(story.launched == [1: [1]])
    story.at(2, .masterOrdered(1, .launch(2, .of([2, 3, 4, 5, 6], as: 1))))
    #expect(story.launched == [1: [2, 3, 4, 5], 2: [6]])
  }

  @Test mutating func `waiting launches of several shapes start in order when others end`() {
    story.at(1, .masterOrdered(1, .launch(1, .of([1, 2, 3], as: 4, carrying: [fourCores, oneCore]))))
    var mixed = LaunchBatch()
    mixed.add(4, as: 4)
    mixed.add(5, as: 4)
    mixed.add(6, as: 1)
    story.at(2, .masterOrdered(1, .launch(2, mixed)))
    #expect(story.launched == [2: [4]])
    story.at(3, .nodeReported(2, 2, NodeReport(ends: [AttemptID(3).end(on: 2)])))
    #expect(story.launched == [2: [5]])
    story.at(4, .nodeReported(2, 2, NodeReport(ends: [AttemptID(4).end(on: 2)])))
    #expect(story.launched == [2: [6]])
  }

  @Test mutating func `launches of different shapes start in order of arrival`() {
    var mixed = LaunchBatch.of([], as: 1, carrying: [oneCore, fourCores])
    for attempt in 1...4 { mixed.add(AttemptID(UInt64(attempt)), as: attempt % 2 == 0 ? 4 : 1) }
    story = .rack([1], .cores(6))
    story.at(1, .masterOrdered(1, .launch(1, mixed)))
    #expect(story.launched == [1: [1, 2, 3]])
  }

  @Test mutating func `a known attempt isn't placed twice`() {
    story.at(1, .masterOrdered(1, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    story.at(2, .masterOrdered(1, .launch(2, .of([1], as: 1))))
    #expect(story.launched == [:])
    story.at(3, .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])))
    story.at(4, .masterOrdered(1, .launch(3, .of([1], as: 1))))
    #expect(story.launched == [:])
  }

  @Test mutating func `a launch without a template is returned`() {
    story.at(1, .masterOrdered(1, .launch(1, .of([1], as: 9))))
    #expect(story.report.returned == [AttemptID(1).named])
  }

  @Test mutating func `a new session of the master numbers its templates again`() {
    story.at(1, .masterOrdered(1, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    let second = TaskTemplate.needing(.cores(2))
    story.at(2, .masterConnected(2, .rack(1, nodes: [1, 2])))
    story.at(3, .masterOrdered(2, .launch(1, .of([2], as: 1, carrying: [second.numbered(1)]))))
    #expect(story.commands == [1: .launch(.of([2], as: 1, carrying: [second.numbered(1)]))])
  }

  @Test mutating func `a launch that no node can ever take is returned`() {
    story.at(
      1,
      .masterOrdered(
        1,
        .launch(1, .of([1], as: 9, carrying: [TaskTemplate.needing(.cores(9)).numbered(9)]))
      )
    )
    #expect(story.report.returned == [AttemptID(1).named])
    #expect(story.launched == [:])
  }

  @Test mutating func `launches that fit only on a lost node are returned`() {
    story = .rack([1])
    story.at(1, .nodeConnected(2, .node(2, .cores(2))))
    story.at(2, .masterOrdered(1, .launch(1, .of([1, 2], as: 4, carrying: [fourCores]))))
    #expect(story.launched == [1: [1, 2]])
    story.wait(until: 9_000)
    story.at(9_000, .nodeBeat(2, 2), .masterOrdered(1, .launch(2, .of([3], as: 4))))
    #expect(story.report.returned == [])
    story.wait(until: 10_001)
    #expect(story.report.returned == [AttemptID(3).named])
    #expect(story.report.lost.map(\.name) == [AttemptID(1).named, AttemptID(2).named])
  }

  @Test(.slow) mutating func `long command lines are sent to a node in several messages`() {
    story = .rack([1], .cores(64))
    var batch = LaunchBatch()
    batch.carry(oneCore)
    for n in 1...64 as ClosedRange<UInt64> {
      batch.launches.append(LaunchBatch.Launch(attempt: AttemptID(n), task: TaskNumber(n), template: 1))
      batch.names.append("t")
      batch.arguments.append([String(repeating: "x", count: 100_000)])
    }
    story.at(1, .masterOrdered(1, .launch(1, batch)))
    let sent = story.effects.compactMap {
      if case .order(_, _, let commands) = $0 { commands.launches } else { nil }
    }
    #expect(sent.map(\.count) == [42, 22])
    #expect(sent.map(\.newTemplates.count) == [1, 0])
    #expect(sent.flatMap(\.launches).map(\.attempt) == batch.launches.map(\.attempt))
  }

  @Test mutating func `without a master, the rack continues with its backlog`() {
    story = .rack([1], .cores(1))
    story.at(1, .masterOrdered(1, .launch(1, .of([1, 2], as: 1, carrying: [oneCore]))))
    story.at(2, .masterDisconnected(1), .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])))
    #expect(story.launched == [1: [2]])
  }

  @Test mutating func `a refused launch goes first again, but not to the same node at once`() {
    story = .rack([1], .cores(2))
    story.at(1, .masterOrdered(1, .launch(1, .of([1, 2, 3], as: 1, carrying: [oneCore]))))
    story.at(2, .nodeReported(1, 1, NodeReport(refused: [AttemptID(1).named])))
    #expect(story.launched == [:])
    story.at(3, .nodeReported(1, 1, NodeReport(ends: [AttemptID(2).end(on: 1)])))
    #expect(story.launched == [:])
    #expect(story.core.nextDeadline.map { $0 <= Now.ms(102).boot } == true)
    story.at(102)
    #expect(story.launched == [1: [1, 3]])
  }

  @Test mutating func `a refused launch goes to another node in the same turn`() {
    story.at(1, .masterOrdered(1, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    story.at(2, .nodeReported(1, 1, NodeReport(refused: [AttemptID(1).named])))
    #expect(story.launched == [2: [1]])
  }
}
