import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: inputs in S3") struct AgentObjectTests {
  private static let rule = ObjectInputRule(
    allowed: ["s3://b/open/", "s3://all/"],
    reserved: ["s3://all/reeve/"]
  )
  var story = AgentStory.welcomed(
    settings: AgentSettings(startsWait: .zero, startsInterval: .zero, objectInputs: rule)
  )
  let input: DataName

  init() throws { input = try DataName(parsing: "s3://b/open/a") }

  private func item(version: String) throws -> DataItem {
    DataItem(name: try DataName(key: "open/a", version: version, foundFor: input), size: 7, checksum: .zero)
  }

  private mutating func launch(_ attempt: AttemptID, reading inputs: String..., at time: Int64) {
    let template = TaskTemplate(command: ["run"], resources: .cores(1), inputs: inputs)
    let number = TemplateNumber(UInt32(truncatingIfNeeded: attempt.rawValue))
    story.at(
      time,
      .rackOrdered(1, .launch(.of([attempt], as: number, carrying: [template.numbered(number)])))
    )
  }

  @Test mutating func `each launch asks for the version, and only a new one is fetched`() throws {
    let old = try item(version: "1")
    let new = try item(version: "2")
    launch(1, reading: input.url, at: 1)
    #expect(story.effects == [.findObjects(1, [input])])
    story.at(2, .objectsFound(1, .found([old.name: 7])))
    #expect(story.effects == [.fetch(old, from: input.url, user: "")])
    story.at(3, .fetched(old))
    #expect(story.localities == [LocalityCounts(remote: 1, remoteBytes: 7)])
    #expect(story.spawned == [1])
    launch(2, reading: input.url, at: 4)
    story.at(5, .objectsFound(2, .found([old.name: 7])))
    #expect(story.spawned == [2])
    launch(3, reading: input.url, at: 6)
    story.at(7, .objectsFound(3, .found([new.name: 7])))
    #expect(story.spawned == [] && story.effects.contains(.fetch(new, from: input.url, user: "")))
  }

  @Test mutating func `a failed fetch ends the launch at once, without a question to the rack`() throws {
    let item = try item(version: "1")
    launch(1, reading: input.url, at: 1)
    story.at(2, .objectsFound(1, .found([item.name: 7])))
    story.at(3, .fetchFailed(item, from: input.url, "too slow"))
    #expect(
      story.reported.ends.map(\.reason) == [.dataUnavailable] && story.reported.data.missingInputs == []
    )
    #expect(story.reported.ends.first?.detail?.message == "An input couldn't be fetched: too slow.")
  }

  @Test mutating func `a launch that waits for S3 can be killed, and ignores the late answer`() throws {
    launch(1, reading: input.url, at: 1)
    var commands = NodeCommands()
    commands.kills = [KillCommand(attempt: 1, reason: .cancelled)]
    story.at(2, .rackOrdered(1, commands))
    #expect(story.reported.refused == [AttemptID(1).named])
    story.at(3, .objectsFound(1, .found([try item(version: "1").name: 7])))
    #expect(story.effects == [])
  }

  @Test mutating func `a forbidden input is never looked for`() {
    launch(1, reading: input.url, "s3://b/closed", at: 1)
    #expect(story.effects.count == 1 && story.reported.ends.map(\.reason) == [.dataUnavailable])
  }

  @Test func `a rejection names the missing slash, or the narrowest prefix to allow`() throws {
    let hints = [
      ("s3://b/open", "End it with a slash."), ("s3://b/c/d", "`--allow-input s3://b/c`"),
      ("s3://b/c/", "`--allow-input s3://b/c`"), ("s3://b/", "`--allow-input s3://b`"),
    ]
    for (url, hint) in hints {
      #expect(try Self.rule.problem(with: DataName(parsing: url))?.contains(hint) == true)
    }
  }

  @Test(arguments: [
    ("s3://b/open/", true), ("s3://b/open/a/b", true), ("s3://all/reeve-2/a", true), ("s3://all/ree", true),
    ("s3://b/open", false), ("s3://b/opener", false), ("s3://b/", false), ("s3://all2/a", false),
    ("s3://all/", false), ("s3://all/reeve/", false), ("s3://all/reeve/a", false),
    ("s3://all/reeve/\u{301}", false),
  ])
  func `only allowed prefixes can be read, and never those of Reeve`(url: String, isAllowed: Bool) throws {
    let name = try DataName(parsing: url)
    #expect((Self.rule.problem(with: name) == nil) == isAllowed)
    #expect(ObjectInputRule().problem(with: name) != nil)
  }
}
