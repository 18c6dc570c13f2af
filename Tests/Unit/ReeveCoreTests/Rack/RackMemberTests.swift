import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: members of gangs") struct RackMemberTests {
  var story = RackStory.rack([1, 2, 3], .cores(4))

  /// Launches ranks 1 and 2 of a gang, while node 3 is reserved.
  private mutating func launch(on nodes: [NodeNumber]) {
    var commands = RackCommands.launch(1, .of([2, 3], as: 4, carrying: [fourCores]))
    commands.launches.add(GangLaunch(first: 1, addresses: ["a", "b", "c"]))
    commands.closedNodes = [3]
    commands.suggestions = zip([2, 3] as [AttemptID], nodes).map {
      NodeSuggestion(attempt: $0, node: $1, cause: .bestFit)
    }
    story.at(1, .masterOrdered(1, commands))
  }

  @Test mutating func `members start on their nodes, with their ranks and all hosts`() {
    launch(on: [3, 2])
    #expect(story.launched == [3: [2], 2: [3]])
    let member = story.commands[2]?.launches.member(3)
    #expect(member?.rank == 2 && member?.hosts == ["a", "b", "c"])
  }

  @Test mutating func `all members are returned if one has no node`() {
    launch(on: [1, 9])
    #expect(story.launched == [:] && story.report.returned.map(\.attempt) == [2, 3])
  }

  @Test mutating func `a refused member is returned, although another node is free`() {
    launch(on: [3, 2])
    var report = NodeReport()
    report.refused = [TaskAttempt(attempt: 3, task: AttemptID(3).task)]
    story.at(2, .nodeReported(2, 2, report))
    #expect(story.launched == [:] && story.report.returned == report.refused)
  }
}
