import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: many inputs") struct ManyInputsTests {
  var story = AgentStory.welcomed(total: .cores(8), settings: AgentSettings(cacheBytes: 0, fetchesMax: 2))

  private mutating func launch(_ attempts: [AttemptID], of user: String, _ inputs: [String], at time: Int64) {
    let template = TaskTemplate(command: ["run"], resources: .cores(1), inputs: inputs)
    let numbered = NumberedTemplate(number: 1, job: "job", user: user, template: template)
    story.at(time, .rackOrdered(1, .launch(.of(attempts, as: 1, carrying: [numbered]))))
  }

  private mutating func locate(_ paths: [String], at time: Int64) {
    var commands = NodeCommands()
    commands.data.located = paths.map { DataLocation(.file($0), at: ["n-8:1"]) }
    story.at(time, .rackOrdered(1, commands))
  }

  private func paths(_ count: Int) -> [String] { (0..<count).map { "f\($0)" } }

  @Test mutating func `a turn asks for at most 1,000 files, and repeats that only after seconds`() {
    launch([1], of: "eve", paths(2_500), at: 1)
    #expect(story.reported.data.missingInputs.count == 1_000)
    let counts = [2, 3, 2_000, 2_501].map { (time: Int64) in
      story.at(time)
      return story.reported.data.missingInputs.count
    }
    #expect(counts == [1_000, 500, 0, 1_000])
  }

  @Test(.slow) mutating func `a launch waits while its user has too many inputs on the node`() {
    story.at(1, .stored(paths(40).map { HeldData(.file($0), isCopy: false) }))
    launch([1, 2, 3], of: "eve", paths(10_000), at: 2)
    story.at(1_000)
    story.at(2_000)
    launch([4], of: "eve", paths(40), at: 3_000)
    #expect(story.spawned == [])
    launch([5], of: "bob", paths(40), at: 3_001)
    #expect(story.spawned == [5])
    story.at(3_002, .rackOrdered(1, .kill(1)))
    #expect(story.spawned == [4])
  }

  @Test mutating func `four launches are linked at a time, and their inputs stay meanwhile`() {
    story.at(1, .stored(paths(40).map { HeldData(.file($0), isCopy: true) }))
    launch([1, 2, 3, 4, 5, 6], of: "eve", paths(40), at: 2)
    #expect(story.spawned == [1, 2, 3, 4])
    launch([7], of: "bob", ["other"], at: 3)
    locate(["other"], at: 4)
    #expect(story.reported.data.dropped == [])
    story.at(5, .rackOrdered(1, .kill(5)), .started(1, .ms(5)))
    #expect(story.spawned == [6] && story.reported.refused == [AttemptID(5).named])
  }

  @Test mutating func `a user's first fetch doesn't wait for those of others`() {
    launch([1], of: "eve", paths(9), at: 1)
    locate(paths(9), at: 2)
    launch([2], of: "bob", ["a", "b"], at: 3)
    locate(["a", "b"], at: 4)
    #expect(story.effects == [.fetch(.file("a"), from: "n-8:1", user: "bob")])
  }

  @Test mutating func `a fetch stops with its last launch, and starts again for a new one`() {
    let file = DataItem.file("a")
    launch([1, 2], of: "eve", ["a"], at: 1)
    locate(["a"], at: 2)
    story.at(3, .rackOrdered(1, .kill(1)))
    #expect(!story.effects.contains(.stopFetch(file.name)))
    story.at(4, .rackOrdered(1, .kill(2)))
    #expect(story.effects.contains(.stopFetch(file.name)))
    launch([3], of: "eve", ["a"], at: 5)
    story.at(6, .fetchFailed(file, from: "n-8:1", "cancelled"))
    #expect(story.effects.contains(.fetch(file, from: "n-8:1", user: "eve")))
  }

  @Test mutating func `the fetches of users take turns`() {
    launch([1], of: "eve", paths(9), at: 1)
    launch([2], of: "bob", ["other"], at: 2)
    locate(paths(9) + ["other"], at: 3)
    #expect(
      story.effects == [
        .fetch(.file("f0"), from: "n-8:1", user: "eve"), .fetch(.file("other"), from: "n-8:1", user: "bob"),
      ]
    )
  }
}
