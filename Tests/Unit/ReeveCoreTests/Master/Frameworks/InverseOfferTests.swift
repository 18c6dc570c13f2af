import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: inverse offers") struct InverseOfferTests {
  var master = MasterStory.withFourNodes()

  @Test mutating func `a drain is announced once per session, also by a new leader`() {
    master.fillNodes()
    master.order(.drain(["n3"], within: .seconds(60)))
    var offer = FrameworkInverseOffer(node: "n3", tasks: ["r2-0"], cause: .drain, timeLeft: .seconds(60))
    #expect(master.inverseOffers(on: 11) == [offer])
    master.subscribe("g", on: 12)
    #expect(master.inverseOffers(on: 11) == [] && master.inverseOffers(on: 12) == [])
    master.subscribe("f", on: 13)
    #expect(master.inverseOffers(on: 13) == [offer])
    master = MasterStory(after: master.entries)
    master.time += 10_000
    master.subscribe("f", on: 11)
    offer.timeLeft = .seconds(50)
    #expect(master.inverseOffers(on: 11) == [offer])
  }

  @Test mutating func `a drain that was cancelled between two sessions is rescinded once`() {
    master.fillNodes()
    master.order(.drain(["n3"], within: .seconds(60)))
    master.turn(.frameworkDisconnected(11))
    master.order(.resume(["n3"]))
    master.subscribe("f", on: 13)
    #expect(master.inverseOffers(on: 13).map(\.isRescinded) == [true])
    master.subscribe("f", on: 14)
    #expect(master.inverseOffers(on: 14) == [])
  }

  @Test mutating func `a late start on a drained node is announced, and so is an earlier deadline`() {
    master.fillNodes(starting: [2])
    master.order(.drain(["n1"], within: nil))
    master.startOnOwnNode(1)
    var offer = FrameworkInverseOffer(node: "n1", tasks: ["r1-0"], cause: .drain, timeLeft: nil)
    #expect(master.inverseOffers(on: 11) == [offer])
    let stopTime = WallTime(microseconds: 1_700_000_000_000_000 + (master.time + 80_000) * 1_000)
    master.reportNode(1, health: NodeHealth(problem: "spot", interruption: .draining, stopTime: stopTime))
    offer.cause = .interruption
    offer.timeLeft = .seconds(80)
    #expect(master.inverseOffers(on: 11) == [offer])
  }

  /// Lets a role with a guarantee in CPU thousandths wait for a second.
  private mutating func starveOtherRole(guarantee: Int64 = 4_000) {
    master.fillNodes()
    master.order(
      .role(
        RoleChange(
          name: "gold",
          guarantee: .amounts(Resources(cpuMillis: guarantee, memory: .max, disk: .max))
        )
      )
    )
    master.subscribe("g", on: 12, role: "gold")
    master.demand(8, of: .cores(2), on: 12)
    #expect(master.inverseOffers(on: 11) == [])
    master.time += 1_000
    master.turn()
    #expect(
      master.inverseOffers(on: 11) == [
        FrameworkInverseOffer(node: "n1", tasks: ["r1-0"], cause: .reclaim, timeLeft: .seconds(4))
      ]
    )
  }

  @Test mutating func `a framework avoids a reclaim by ending a task of its own choice`() {
    starveOtherRole()
    master.report { [end = master.end(2)] in $0.ends = [TaskEnd(attempt: end.attempt, task: 2, node: 2)] }
    master.reportNode(2)
    master.accept(master.offered(on: 12).map(\.id), 2, of: "g", cores: 2, on: 12)
    #expect(master.reply == .success(2))
    master.time += 4_000
    master.subscribe("f", on: 13)
    #expect(master.inverseOffers(on: 13) == [] && master.rackCommands.flatMap(\.reservations) == [])
  }

  @Test mutating func `nothing is reclaimed for a framework that has left its offer unanswered`() {
    master.order(
      .role(
        RoleChange(
          name: "external",
          guarantee: .amounts(Resources(cpuMillis: 8_000, memory: .max, disk: .max))
        )
      )
    )
    master.demand(4, of: .cores(4), on: 11)
    master.submit(.of(16))
    for _ in 0..<30 {
      master.time += 1_000
      master.turn()
      for node: NodeNumber in [1, 2, 3, 4] {
        #expect(master.rackCommands.flatMap(\.reservations) == [])
        master.reportNode(node, freeCores: 0)
      }
    }
    #expect(master.launches.count == 16)
  }

  @Test mutating func `a surplus below the size of one task is rounded up`() {
    starveOtherRole(guarantee: 2_000)
  }

  @Test mutating func `the rack's victims are announced without time left`() throws {
    starveOtherRole()
    master.time += 4_000
    master.turn()
    let reservation = try #require(master.rackCommands.flatMap(\.reservations).first)
    master.report { [victim = master.attempt(2)] in
      $0.preempted = [PreemptedAttempt(attempt: victim, for: reservation.id)]
    }
    #expect(
      master.inverseOffers(on: 11) == [
        FrameworkInverseOffer(node: "n2", tasks: ["r1-1"], cause: .reclaim, timeLeft: .zero)
      ]
    )
  }
}
