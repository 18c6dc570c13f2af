import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: rights to images, and their removal") struct AgentImageTests {
  var story = AgentStory.withDrivers(Self.settings)

  private static let settings = DriverSettings(
    names: ["docker", "jail"],
    separatesUsers: true,
    imageLifetime: .seconds(100),
    imageBytes: 1_000
  )

  private func key(_ name: String) -> ImageKey { ImageKey(driver: "docker", name: name) }

  /// Runs a task of ada to its end, after a fetch with this output.
  private mutating func use(_ name: String, _ output: String, as attempt: AttemptID, at time: Int64) {
    story.launch(attempt, in: ContainerSpec(image: name), at: time)
    story.at(time, .fetched(key(name), output))
    story.at(time, .ended(attempt.end(on: 7)))
    story.at(time, .passed("docker"))
  }

  @Test mutating func `the registry must confirm that a second user may have a pulled image`() {
    use("private", "d1 5 new", as: 1, at: 1)
    // The engine also knows the image by its digest.
    for (attempt, name) in [(AttemptID(2), "private"), (AttemptID(3), "d1")] {
      story.launch(attempt, in: ContainerSpec(image: name), user: "eve", at: 2)
      story.at(2, .fetched(key(name), "d1 5"))
      #expect(story.spawned == [] && story.calls == [.fetch(key(name), user: "eve", .always)])
      story.at(2, .driver(.fetchFailed(key(name), .imageMissing, "Denied.")))
      #expect(story.reported.ends.map(\.reason) == [.imageMissing])
    }
    story.launch(4, in: ContainerSpec(image: "private", pull: .never), user: "eve", at: 3)
    story.at(3, .fetched(key("private"), "d1 5"))
    #expect(story.calls == [] && story.reported.ends.map(\.reason) == [.imageMissing])

    story.launch(5, in: ContainerSpec(image: "private"), user: "bob", at: 4)
    story.at(4, .fetched(key("private"), "d1 5"))
    story.at(4, .fetched(key("private"), "d1 5"))
    #expect(story.spawned == [5] && story.storedImages?.map(\.users) == [["ada", "bob"]])
  }

  @Test mutating func `a part of its ID doesn't open the image of another user`() {
    use("private", "d1 5 id=4abc new", as: 1, at: 1)
    story.launch(2, in: ContainerSpec(image: "4"), user: "eve", at: 2)
    story.at(2, .fetched(key("4"), "4abc 5 id=4abc"))
    #expect(story.spawned == [] && story.calls == [.fetch(key("4"), user: "eve", .always)])
  }

  @Test mutating func `an image is closed while the fetch that has pulled it still runs`() {
    story.launch(1, in: ContainerSpec(image: "private"), at: 1)
    story.launch(2, in: ContainerSpec(image: "4"), user: "eve", at: 1)
    story.at(2, .fetched(key("4"), "4abc 5 id=4abc pulled"))
    #expect(story.spawned == [] && story.calls == [.fetch(key("4"), user: "eve", .always)])
    story.at(3, .fetched(key("private"), "d1 5 id=4abc new"))
    #expect(story.spawned == [1])
  }

  @Test mutating func `all users may run an image that an operator has put into the engine`() {
    use("local", "d1 5", as: 1, at: 1)
    story.launch(2, in: ContainerSpec(image: "local"), user: "eve", at: 2)
    story.at(2, .fetched(key("local"), "d1 5"))
    #expect(story.spawned == [2])
  }

  @Test mutating func `each user has own images if the driver runs as the user`() {
    for (attempt, user) in [(AttemptID(1), "ada"), (AttemptID(2), "eve")] {
      story.launch(attempt, in: ContainerSpec(image: "app", driver: "jail"), user: user, at: 1)
      #expect(
        story.calls == [.fetch(ImageKey(driver: "jail", name: "app", owner: user), user: user, .missing)]
      )
    }
  }

  @Test mutating func `old images are removed, unless they are in use or Reeve hasn't fetched them`() {
    use("old", "d1 5 new", as: 1, at: 1)
    use("local", "d2 5", as: 2, at: 1)
    story.launch(3, in: ContainerSpec(image: "busy"), at: 1)
    story.at(1, .fetched(key("busy"), "d3 5 new"))
    story.at(99_000, .passed("docker"))
    #expect(story.calls == [])
    story.at(300_000, .passed("docker"))
    #expect(story.calls == [.remove(key("old"))])
    story.launch(4, in: ContainerSpec(image: "old"), at: 300_001)
    #expect(story.spawned == [] && story.calls == [], "the launch waits for the removal")
    story.at(300_002, .driver(.removed(key("old"))))
    #expect(story.calls == [.fetch(key("old"), user: "ada", .missing)])
    #expect(story.reported.data.images?.map(\.name) == ["busy"])
  }

  @Test mutating func `the least recently used images make room, but the newest stays`() {
    use("a", "d1 400 new", as: 1, at: 1)
    use("b", "d2 400 new", as: 2, at: 2)
    use("local", "d9 9000", as: 3, at: 3)
    story.launch(4, in: ContainerSpec(image: "c"), at: 4)
    story.at(4, .fetched(key("c"), "d3 400 new"))
    #expect(story.calls == [.remove(key("a"))])
    story.at(5, .driver(.removed(key("a"))), .ended(AttemptID(4).end(on: 7)))
    use("huge", "d4 5000 new", as: 5, at: 6)
    story.at(7, .driver(.removed(key("b"))), .driver(.removed(key("c"))), .passed("docker"))
    #expect(story.calls == [] && story.storedImages?.map(\.key.name) == ["huge", "local"])
  }

  @Test mutating func `a full disk removes all unused images, and a failed removal is repeated later`() {
    use("a", "d1 4 new", as: 1, at: 1)
    story.at(2, .checked(.disk, problem: "disk full"), .passed("docker"))
    #expect(story.calls == [.remove(key("a"))])
    story.at(3, .driver(.removalFailed(key("a"))), .passed("docker"))
    #expect(story.calls == [])
    story.at(700_000, .passed("docker"))
    #expect(story.calls == [.remove(key("a"))])
  }

  @Test mutating func `the next agent knows the images, their users, and those in use`() throws {
    use("a", "d1 4 new", as: 1, at: 1)
    story.launch(2, in: ContainerSpec(image: "b"), at: 2)
    story.at(2, .fetched(key("b"), "d2 4 new"))
    let stored = try #require(story.storedImages)
    #expect(stored.compactMap { CachedImage(line: $0.line[...]) } == stored)
    #expect(CachedImage(line: "docker\ta") == nil)

    let running = RecoveredAttempt(
      start: AttemptID(2).start(on: 7, at: .ms(2)),
      resources: .cores(1),
      image: ImageUse(driver: "docker", digest: "d2")
    )
    story = .withDrivers(Self.settings, images: stored, running: [running])
    story.launch(3, in: ContainerSpec(image: "b"), user: "eve", at: 3)
    story.at(3, .fetched(key("b"), "d2 4"))
    #expect(story.calls == [.fetch(key("b"), user: "eve", .always)])
    story.at(3, .driver(.fetchFailed(key("b"), .imageMissing, "Denied.")))
    story.at(300_000, .passed("docker"))
    #expect(story.calls == [.remove(key("a"))])
  }
}
