import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: roles") struct RoleTests {
  var master = MasterStory()
  let one = SessionNumber(11)
  let two = SessionNumber(12)

  init() { master.connect() }

  @Test mutating func `roles and the queue share the cluster by weight`() {
    master.order(.role(RoleChange(name: "batch", weight: 2)))
    master.subscribe("f", on: one, role: "r")
    master.subscribe("g", on: two, role: "s")
    master.demand(100, of: .cores(1), on: one)
    master.demand(100, of: .cores(1), on: two)
    master.submit(.of(100))
    master.offer(.cores(40))
    #expect(master.launches.count == 20)
    #expect(master.offered(on: one).map(\.count) == [10])
    #expect(master.offered(on: two).map(\.count) == [10])
  }

  @Test mutating func `a role that needs less leaves the rest to others`() {
    master.subscribe("f", on: one, role: "r")
    master.subscribe("g", on: two, role: "s")
    master.demand(3, of: .cores(1), on: one)
    master.demand(100, of: .cores(1), on: two)
    master.offer(.cores(40))
    #expect(master.offered(on: one).map(\.count) == [3])
    #expect(master.offered(on: two).map(\.count) == [37])
  }

  @Test mutating func `no role exceeds its limit, and guarantees are served first`() {
    let limit = Resources(cpuMillis: 5_000, memory: .max, disk: .max)
    master.order(.role(RoleChange(name: "r", limit: .amounts(limit))))
    master.subscribe("f", on: one, role: "r")
    master.subscribe("g", on: two, role: "s")
    master.demand(100, of: .cores(1), on: one)
    master.demand(100, of: .cores(1), on: two)
    master.offer(.cores(12))
    #expect(master.offered(on: one).map(\.count) == [5])
    let guarantee = Resources(cpuMillis: 10_000, memory: .max, disk: .max)
    master.say(.demand([]), on: two)
    master.order(.role(RoleChange(name: "s", guarantee: .amounts(guarantee))))
    #expect(master.core.state.frameworks.role(named: "s").guarantee == ResourceQuota(guarantee))
    master.say(.demand([]), on: one)
    master.turn(
      .frameworkSaid(one, master.request(), .demand([ShapeDemand(key: 1, resources: .cores(1), count: 100)])),
      .frameworkSaid(two, master.request(), .demand([ShapeDemand(key: 1, resources: .cores(1), count: 100)]))
    )
    #expect(master.offered(on: two).map(\.count) == [10])
    #expect(master.offered(on: one).map(\.count) == [2])
  }

  @Test mutating func `a lower limit rescinds the newest offers first`() {
    master.subscribe("f", on: one, role: "r")
    master.demand(1, of: .cores(1), on: one)
    master.offer(.cores(4))
    let older = master.offered(on: one).map(\.id)
    master.time += 10
    master.say(
      .demand([
        ShapeDemand(key: 1, resources: .cores(1), count: 1),
        ShapeDemand(key: 2, resources: .cores(2), count: 1),
      ]),
      on: one
    )
    let newer = master.offered(on: one).map(\.id)
    #expect(older.count == 1 && newer.count == 1)
    let limit = Resources(cpuMillis: 2_000, memory: .max, disk: .max)
    master.order(.role(RoleChange(name: "r", limit: .amounts(limit))))
    #expect(master.rescinded(on: one) == newer)
    #expect(master.core.violations() == [])
  }

  /// Without a node, the master can't tell which guarantees are too large.
  @Test mutating func `extremely large guarantees don't overflow`() {
    let much = Resources(cpuMillis: 1 << 57, memory: 1 << 58, disk: .max)
    for i in 0..<64 { master.order(.role(RoleChange(name: "r\(i)", guarantee: .amounts(much)))) }
    master.subscribe("f", on: one, role: "r1")
    master.subscribe("g", on: two, role: "r2")
    master.demand(100, of: .cores(1), on: one)
    master.demand(100, of: .cores(1), on: two)
    for _ in 0..<10 {
      master.offer(.cores(4, memory: 16))
      master.time += 2_000
    }
    master.order(.role(RoleChange(name: "more", guarantee: .amounts(.cores(1)))))
    guard case .obeyed(_, .failure(let refusal))? = master.sent.first else {
      Issue.record("\(master.sent)")
      return
    }
    #expect(refusal.field == "guarantee")
  }

  @Test
  mutating func `impossible quotas are refused, and only configured roles can be forgotten`() {
    master.offer(.cores(12))
    let much = Resources(cpuMillis: 13_000, memory: .max, disk: .max)
    master.order(.role(RoleChange(name: "r", guarantee: .amounts(much))))
    guard case .obeyed(_, .failure(let refusal))? = master.sent.first else {
      Issue.record("\(master.sent)")
      return
    }
    #expect(refusal.field == "guarantee")
    let limit = Resources(cpuMillis: 1_000, memory: .max, disk: .max)
    let more = Resources(cpuMillis: 2_000, memory: .max, disk: .max)
    master.order(.role(RoleChange(name: "r", guarantee: .amounts(more), limit: .amounts(limit))))
    #expect(master.newEntries == [])
    master.order(.forgetRole("r"))
    #expect(master.newEntries == [])
    master.order(.role(RoleChange(name: "r", weight: 3)))
    master.order(.forgetRole("r"))
    #expect(master.newEntries == [.roleForgotten("r")])
    #expect(master.replayed == master.core.state)
  }

  @Test func `an invalid weight or role name is refused`() {
    for weight in [0, -1, .infinity, .nan, 1e9] {
      #expect(throws: Refusal.self) { try RoleChange(name: "r", weight: weight).validate() }
    }
    #expect(throws: Refusal.self) { try RoleChange(name: "r").validate() }
    #expect(throws: Refusal.self) { try RoleChange(name: "no/role", weight: 1).validate() }
  }

  @Test func `quotas are parsed with units`() throws {
    let quota = try RoleChange.Quota(parsing: "cpus=2.5,memory=1GiB", field: "limit")
    #expect(quota == .amounts(Resources(cpuMillis: 2_500, memory: 1 << 30, disk: .max)))
    #expect(try RoleChange.Quota(parsing: "none", field: "limit") == RoleChange.Quota.none)
    for text in ["", "cpus", "cpus=2,", "cpu=1,cpus=2", "cpus=x"] {
      #expect(throws: Refusal.self) { try RoleChange.Quota(parsing: text, field: "limit") }
    }
  }

  @Test mutating func `no backlog is sent while a framework waits for its fair share`() {
    master.submit(.of(200))
    master.offer(.cores(4))
    // Tasks end fast, so the master keeps a backlog at the rack.
    for turn in 1...30 {
      master.time += 10
      master.report { [master] report in
        report.ends = (1...200).filter { master.state($0) == .assigned }.prefix(4).map { master.end($0) }
        report.offer = RackOffer(node: 1, free: .zero, total: .cores(4))
      }
      if turn == 20 {
        #expect(master.core.state.registry.racks[0].waitingCount > 4)
        master.subscribe("f", on: one)
        master.demand(2, of: .cores(1), on: one)
      }
    }
    let before = master.launches.count
    master.time += 10
    master.offer(.zero, largest: .cores(4))
    #expect(master.launches.count == before)
  }

  @Test func `a quota of GPUs applies only to tasks with GPUs`() throws {
    func role(_ text: String) throws -> Role {
      let quota = try RoleChange.Quota(parsing: text, field: "limit")
      return RoleChange(name: "r", guarantee: quota, limit: quota).applied(to: Role(name: "r"))
    }
    let plain = ResourceSet(.cores(1))
    let half = ResourceSet(.cores(1), [CustomResourceAmount(gpuMillis: 500)])
    let zero = try role("gpu=0")
    let two = try role("gpu=2")
    #expect(!zero.allows(.zero, and: half) && zero.allows(half, and: plain))
    #expect(two.countWithinLimit(of: half, usage: half) == 3)
    #expect(two.countWithinGuarantee(of: half, usage: half) == 3)
    #expect(two.countWithinGuarantee(of: plain, usage: half) == 0)
    #expect(two.isBelowGuarantee(half * 3) && !two.isBelowGuarantee(half * 4))
  }
}
