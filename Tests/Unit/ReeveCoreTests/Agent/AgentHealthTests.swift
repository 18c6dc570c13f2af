import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: node health") struct AgentHealthTests {
  var story = AgentStory.welcomed()
  private let full = NodeHealth(problem: "disk full")

  private mutating func launch(_ attempts: AttemptID..., at ms: Int64) {
    story.at(ms, .rackOrdered(1, .launch(.of(attempts, as: 1, carrying: [fourCores.renumbered(1)]))))
  }

  @Test mutating func `a check that has passed before must fail twice in a row`() {
    story.at(1, .checked(.disk, problem: nil))
    story.at(2, .checked(.disk, problem: "disk full"))
    #expect(story.reported.health == nil)
    story.at(3, .checked(.disk, problem: nil), .checked(.disk, problem: "disk full"))
    #expect(story.reported.health == nil)
    story.at(4, .checked(.disk, problem: "disk full"))
    #expect(story.reported.health == full)
    #expect(story.core.health == full)
  }

  @Test mutating func `a check that has never passed makes the node unhealthy with its first failure`() {
    story.at(1, .checked(.directory, problem: "read-only"))
    #expect(story.reported.health == NodeHealth(problem: "read-only"))
  }

  @Test mutating func `a node is healthy when each failed check has passed twice in a row`() {
    story.at(1, .checked(.disk, problem: "disk full"), .checked(.probe, problem: "no licence"))
    #expect(story.reported.health == full)
    story.at(2, .checked(.disk, problem: nil), .checked(.probe, problem: nil))
    #expect(story.reported.health == nil)
    story.at(3, .checked(.disk, problem: nil))
    #expect(story.reported.health == NodeHealth(problem: "no licence"))
    story.at(4, .checked(.probe, problem: "no licence server"))
    #expect(story.reported.health == NodeHealth(problem: "no licence server"))
    story.at(5, .checked(.probe, problem: nil))
    story.at(6, .checked(.probe, problem: nil))
    #expect(story.reported.health == .healthy)
  }

  @Test mutating func `a silent supervisor makes the node unhealthy until it answers`() {
    story.at(1, .checked(.supervisor, problem: nil))
    story.at(2, .checked(.supervisor, problem: "stopped"))
    #expect(story.reported.health == NodeHealth(problem: "stopped"))
    story.at(3, .checked(.supervisor, problem: nil))
    #expect(story.reported.health == .healthy)
  }

  @Test mutating func `an unhealthy node returns launches, and its running tasks continue`() {
    launch(1, 2, at: 1)
    #expect(story.spawned == [1])
    story.at(2, .started(1, .ms(2)))
    story.at(3, .checked(.disk, problem: "disk full"))
    #expect(story.reported.refused.map(\.attempt) == [2])
    #expect(story.reported.health == full)
    #expect(!story.core.hasWaiting)
    launch(3, at: 4)
    #expect(story.spawned == [] && story.reported.refused.map(\.attempt) == [3])
    story.at(5, .ended(AttemptID(1).end(on: 7)))
    #expect(story.reported.ends.map(\.attempt) == [1])
    story.at(6, .checked(.disk, problem: nil))
    story.at(7, .checked(.disk, problem: nil))
    launch(4, at: 8)
    #expect(story.spawned == [4])
  }

  @Test mutating func `the registration contains the health, and no report repeats it`() {
    story.at(1, .checked(.disk, problem: "disk full"))
    story.at(2, .rackDisconnected(1))
    story.at(3, .checked(.disk, problem: "disk fuller"))
    story.at(4, .rackConnected(2))
    guard case .state(_, let registration)? = story.effects.first else { return #expect(Bool(false)) }
    #expect(registration.health == NodeHealth(problem: "disk fuller"))
    story.at(5, .rackWelcomed(2, 1))
    #expect(story.reported.health == nil)
  }

  @Test func `an empty problem still counts, and a long one is shortened`() {
    var record = HealthTracker()
    let isWorthReporting = record.recordCheck(.probe, problem: "", AgentSettings())
    #expect(isWorthReporting && !record.health.isHealthy)
    let long = NodeHealth(problem: String(repeating: "ä", count: 500))
    #expect(long.problem.utf8.count <= NodeHealth.problemMax && long.problem.hasSuffix("…"))
  }
}

extension NumberedTemplate {
  fileprivate func renumbered(_ number: TemplateNumber) -> NumberedTemplate {
    var template = self
    template.number = number
    return template
  }
}
