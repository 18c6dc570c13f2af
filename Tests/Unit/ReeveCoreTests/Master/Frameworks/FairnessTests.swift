import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: shares over time") struct FairnessTests {
  var master = MasterStory()
  let one = SessionNumber(11)

  init() {
    master.connect()
    _ = master.place("n1")
    master.offer(.cores(8))
  }

  private mutating func roles() -> [RoleView] {
    master.turn(.asked(master.request(), .roles))
    for case .answered(_, .roles(let roles)) in master.sent { return roles }
    return []
  }

  private mutating func users() -> [UserView] {
    master.turn(.asked(master.request(), .users))
    for case .answered(_, .users(let users)) in master.sent { return users }
    return []
  }

  @Test mutating func `a share is averaged over time`() {
    master.time += 30_000
    master.submit(.of(4))
    master.offer(.cores(8))
    master.time += 5_000
    master.turn()
    master.time += 25_000
    let batch = roles()[0]
    #expect(batch.share == 0.5)
    #expect(abs(batch.history.mean.share - 0.25) < 0.05)
    #expect(batch.history.minutes.count <= 2)
    // After an hour, older shares no longer count.
    master.time += 3_700_000
    #expect(abs(roles()[0].history.mean.share - 0.5) < 1e-6)
    #expect(roles()[0].history.minutes.count <= 61)
  }

  @Test mutating func `a role below its fair share shows the smallest shape that it waits for`() {
    master.submit(.of(8))
    master.subscribe("f", on: one, role: "other")
    master.say(
      .demand([
        ShapeDemand(key: 1, resources: .cores(4), count: 1),
        ShapeDemand(key: 2, resources: .cores(2), count: 1),
      ]),
      on: one
    )
    master.offer(.cores(0), largest: .cores(8))
    let roles = roles()
    #expect(roles.map(\.role.name) == ["batch", "other"])
    #expect(roles[1].blocked == BlockedShape(framework: "f", resources: ResourceSet(.cores(2))))
    #expect(roles[0].blocked == nil)
  }

  @Test mutating func `the work of preempted tasks counts as wasted`() {
    master.submit(.of(1, cores: 4))
    master.offer(.cores(8))
    var end = master.end(1, .preempted)
    end.started = WallTime(microseconds: 5_000_000)
    end.ended = WallTime(microseconds: 15_000_000)
    master.report { $0.ends = [end] }
    #expect(roles()[0].wasted == WastedWork(preempted: 1, coreTime: .seconds(40)))
    #expect(master.state(1) != .failed)
  }

  @Test mutating func `a user without waiting tasks leaves the rest of the fair share to others`() {
    for (user, count) in [("bob", 2), ("ada", 40)] {
      var spec = JobSpec.of(count, id: user)
      spec.user = user
      master.submit(spec)
    }
    let users = users()
    #expect(users.map(\.name) == ["ada", "bob"])
    #expect(users.map(\.now.share) == [0.75, 0.25])
    #expect(users.map(\.now.fairShare) == [0.75, 0.25])
  }

  @Test mutating func `the blocked shape of a role has its GPUs`() {
    master = .withFourNodes()
    master.submit(.of(16))
    master.subscribe("g", on: 12, role: "other")
    var demand = ShapeDemand(key: 1, resources: .cores(2), count: 1)
    demand.units = [CustomResourceAmount(gpuMillis: 1_000)]
    master.say(.demand([demand]), on: 12)
    let role = roles().first { $0.role.name == "other" }
    #expect(role?.blocked?.resources == ResourceSet(.cores(2), demand.units))
  }
}
