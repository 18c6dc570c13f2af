import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: drivers") struct AgentDriverTests {
  var story = AgentStory.withDrivers(DriverSettings(names: ["docker", "jail"]))
  let app = ContainerSpec(image: "app")
  let key = ImageKey(driver: "docker", name: "app")

  private var attributes: [String]? { story.reported.attributes?.map { "\($0.name)=\($0.value)" } }

  @Test mutating func `a node loses only the attribute of a driver that fails twice, and regains it`() {
    #expect(attributes == ["driver=docker", "driver=jail", "images=registry"])
    #expect(story.at(1, .failed("docker")) == [])
    story.at(2, .failed("docker"))
    #expect(attributes == ["driver=jail", "images=registry"] && story.core.health.isHealthy)
    story.at(3, .passed("jail", "2.0\nimages: sif directory\n"))
    #expect(attributes == ["driver=jail", "images=directory", "images=sif"])
    story.at(4, .passed("docker", "1.0\ndefault: no"))
    #expect(attributes == ["driver=docker", "driver=jail", "images=directory", "images=sif"])
  }

  @Test mutating func `a task with only an image gets the first healthy driver for its kind`() {
    story.at(1, .passed("jail", "images: registry sif"))
    story.launch(1, in: ContainerSpec(image: "/a.sif"), at: 2)
    #expect(story.calls == [.fetch(ImageKey(driver: "jail", name: "/a.sif"), user: "", .missing)])
    story.launch(2, in: app, at: 3)
    #expect(story.calls == [.fetch(key, user: "", .missing)])
    story.at(4, .failed("docker"), .failed("docker"))
    story.launch(3, in: app, at: 5)
    #expect(story.calls == [.fetch(ImageKey(driver: "jail", name: "app"), user: "", .missing)])
  }

  @Test mutating func `a driver that has the image is preferred`() {
    story.launch(1, in: ContainerSpec(image: "app", driver: "jail"), at: 1)
    story.at(2, .fetched(ImageKey(driver: "jail", name: "app"), "d1 5 new"))
    story.launch(2, in: app, at: 3)
    #expect(story.spawnedImages == [ImageUse(driver: "jail", digest: "d1")])
  }

  @Test mutating func `a launch for a lost driver returns, and one for an unknown driver fails`() {
    story.at(1, .failed("jail"), .failed("jail"))
    story.launch(1, in: ContainerSpec(driver: "jail"), at: 2)
    #expect(story.reported.refused == [AttemptID(1).named] && story.reported.ends == [])
    story.launch(2, in: ContainerSpec(driver: "other"), at: 3)
    #expect(story.reported.ends.map(\.reason) == [.driverFailed])
  }

  @Test mutating func `a driver without images runs only tasks without one`() {
    story.at(1, .passed("jail", "images: no"))
    story.launch(1, in: ContainerSpec(driver: "jail"), at: 2)
    #expect(story.spawnedImages == [ImageUse(driver: "jail")] && story.calls == [])
    story.launch(2, in: ContainerSpec(image: "app", driver: "jail"), at: 3)
    #expect(story.reported.ends.map(\.reason) == [.imageMissing])
  }

  @Test mutating func `launches share one fetch, which doesn't count towards their time`() {
    story.launch(1, in: app, limit: .seconds(1), at: 1)
    #expect(story.calls == [.fetch(key, user: "", .missing)] && story.reported.waits?.map(\.attempt) == [1])
    story.launch(2, in: app, at: 2)
    #expect(story.calls == [] && story.spawned == [] && story.reported.waits?.map(\.attempt) == [1, 2])
    #expect(story.at(5_000) == [])
    story.at(6_000, .fetched(key, "pulling\nd1 500 new\n"))
    #expect(story.spawned == [1, 2] && story.reported.waits?.map(\.attempt) == [])
    #expect(story.reported.data.images?.map { "\($0.name) \($0.digest) \($0.bytes)" } == ["app d1 500"])
    story.at(6_000, .started(1, .ms(6_000)))
    #expect(story.core.nextDeadline == Now.ms(7_000).boot)
    story.launch(3, in: app, job: "other", at: 6_001)
    #expect(story.calls == [] && story.spawnedImages == [ImageUse(driver: "docker", digest: "d1")])
  }

  @Test mutating func `an image that Reeve hasn't fetched is looked up once for each job`() {
    story.launch(1, in: app, at: 1)
    story.at(2, .fetched(key, "d1"))
    story.launch(2, in: app, at: 3)
    #expect(story.spawned == [2])
    story.launch(3, in: app, job: "other", at: 4)
    #expect(story.spawned == [] && story.calls == [.fetch(key, user: "", .missing)])
  }

  @Test mutating func `the policy always isn't served by another policy's fetch`() {
    story.launch(1, in: app, at: 1)
    story.launch(2, in: ContainerSpec(image: "app", pull: .always), at: 2)
    story.at(3, .fetched(key, "d1 5 new"))
    #expect(story.spawned == [1] && story.calls == [.fetch(key, user: "", .always)])
    story.at(4, .fetched(key, "d2 5 new"))
    #expect(story.spawnedImages == [ImageUse(driver: "docker", digest: "d2")])
    #expect(
      story.storedImages?.map(\.key.name) == ["app", "d1"],
      "the replaced version can be removed later"
    )
  }

  @Test mutating func `a failed fetch ends only the launches with the same policy`() {
    story.launch(1, in: ContainerSpec(image: "app", pull: .never), at: 1)
    story.launch(2, in: app, at: 2)
    story.at(3, .driver(.fetchFailed(key, .imageMissing, "Not here.")))
    #expect(story.reported.ends.map(\.attempt) == [1] && story.reported.ends[0].reason == .imageMissing)
    #expect(story.reported.ends[0].detail?.message == "Not here.")
    #expect(story.calls == [.fetch(key, user: "", .missing)])
  }

  @Test mutating func `cancelling the last launch stops the fetch, and a later launch gets a new one`() {
    story.launch(1, in: app, at: 1)
    story.launch(2, in: app, at: 1)
    story.at(2, .rackOrdered(1, .kill(1)))
    #expect(story.calls == [] && story.reported.refused == [AttemptID(1).named])
    story.at(3, .rackOrdered(1, .kill(2)))
    #expect(story.calls == [.stopFetch(key)] && story.reported.waits?.map(\.attempt) == [])
    story.launch(3, in: app, at: 4)
    #expect(story.calls == [])
    story.at(5, .driver(.fetchFailed(key, .imageMissing, "Stopped.")))
    #expect(story.reported.ends == [] && story.calls == [.fetch(key, user: "", .missing)])
  }

  @Test mutating func `only a slow clean-up is reported, also in the next session`() {
    for attempt: AttemptID in [1, 2] { story.launch(attempt, in: ContainerSpec(driver: "jail"), at: 1) }
    #expect(story.at(2, .driver(.cleanUpBegan(1)), .driver(.cleanUpBegan(2))) == [])
    story.at(3, .ended(AttemptID(1).end(on: 7)))
    #expect(story.reported.waits?.map(\.attempt) == nil && story.core.nextDeadline == Now.ms(1_002).boot)
    story.at(1_002)
    #expect(story.reported.waits?.map(\.attempt) == [2])
    story.at(1_003, .rackDisconnected(1), .rackConnected(1), .rackWelcomed(1, 1))
    #expect(story.reported.waits?.map(\.attempt) == [2])
    story.at(1_004, .ended(AttemptID(2).end(on: 7)))
    #expect(story.reported.waits?.map(\.attempt) == [])
  }

  @Test mutating func `a fetch continues when the node registers again`() {
    story.launch(1, in: app, at: 1)
    story.at(2, .rackDisconnected(1), .rackConnected(1), .rackWelcomed(1, 1))
    #expect(story.calls == [])
    story.launch(1, in: app, at: 3)
    story.at(4, .fetched(key, "d1"))
    #expect(story.spawned == [1])
  }

  @Test mutating func `an image that was removed by hand is fetched again`() {
    story.launch(1, in: app, at: 1)
    story.at(2, .fetched(key, "d1 5 new"))
    var end = AttemptID(1).end(on: 7, .imageMissing)
    end.detail = TaskEnd.Detail()
    end.detail?.image = ImageUse(driver: "docker", digest: "d1")
    story.at(3, .ended(end))
    story.launch(2, in: app, at: 4)
    #expect(story.calls == [.fetch(key, user: "", .missing)])
  }
}
