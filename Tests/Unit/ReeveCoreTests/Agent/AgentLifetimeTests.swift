import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: a node that ends at a known time") struct AgentLifetimeTests {
  @Test(.slow) func `time-left never promises more than the node has, and reaches zero`() throws {
    var settings = AgentSettings.ofStories
    settings.workEnd = Now.ms(36_000_000).boot
    var story = AgentStory.welcomed(settings: settings)
    var values: [TimeSpan] = []
    while let due = story.core.nextDeadline {
      // The last value has held until now.
      if let last = values.last { #expect(due + last <= Now.ms(36_000_000).boot) }
      story.at(due.microseconds / 1_000)
      let attribute = try #require(story.reported.attributes?.first { $0.name == "time-left" })
      values.append(try Quantity.duration(attribute.value, field: ""))
    }
    #expect(values.first == .seconds(36_000 - 120) && values.last == .zero && values.count < 1_200)
  }
}
