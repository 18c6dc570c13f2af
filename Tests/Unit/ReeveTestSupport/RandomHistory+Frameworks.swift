import ReeveCore
import ReeveModel

// Random actions of frameworks: subscribe, demand, accept, acknowledge, kill and leave. Roles change, too.
extension RandomHistory {
  private static let frameworks = 3

  mutating func share() {
    let framework = Int.random(in: 0..<Self.frameworks, using: &random)
    let id = "fw-\(framework)"
    guard let session = sessions[id] else { return subscribe(id) }
    switch Int.random(in: 0..<21, using: &random) {
    case 0..<8: want(on: session, as: id)
    case 8..<12: say(.acknowledge(story.updates(on: session).map(\.id)), on: session)
    case 12: say(.reconcile([]), on: session)
    case 13: say(.kill(["t-\(random.next() % 20)"]), on: session)
    case 14:
      sessions[id] = nil
      story.turn(.frameworkDisconnected(session))
    case 15: subscribe(id)
    case 16 where random.one(in: 5):
      sessions[id] = nil
      say(.progress(FrameworkProgress(unit: "calls", total: 3, completed: 2)), on: session)
      say(.tearDown(nil), on: session)
    case 17: setRole()
    case 18: story.order(.retry(alsoCancelled: true), id)
    case 19: say(.message("t\(accepts)-0", [1]), on: session)
    default: story.order(random.one(in: 2) ? .hold : .release, id)
    }
  }

  private mutating func subscribe(_ id: String) {
    // Each subscription uses a new stream. The ID of an ended framework starts a new one.
    streams += 1
    let session = SessionNumber(1_000 + streams)
    let failover = TimeSpan.milliseconds(Int64.random(in: 0...500, using: &random))
    story.subscribe(id, on: session, role: "role-\(random.next() % 2)", failover: failover)
    let isRefused = story.sent.contains { if case .refuseFramework(session, _) = $0 { true } else { false } }
    sessions[id] = isRefused ? nil : session
  }

  private mutating func say(_ request: FrameworkRequest, on session: SessionNumber) {
    story.say(request, on: session)
  }

  private mutating func want(on session: SessionNumber, as id: String) {
    let cores = Int.random(in: 1...3, using: &random)
    let demand = ShapeDemand(
      key: 1,
      resources: .cores(cores),
      constraints: random.one(in: 4) ? ["zone!=x"] : [],
      count: Int.random(in: 1...20, using: &random)
    )
    say(.demand([demand]), on: session)
    story.offer(
      .cores(Int.random(in: 0...16, using: &random), memory: 64),
      on: SessionNumber(random.next() % 3 + 1)
    )
    for offer in story.offered(on: session) {
      guard random.one(in: 3) else {
        accepts += 1
        story.accept([offer.id], offer.count, of: id, cores: cores, named: "t\(accepts)", on: session)
        continue
      }
      if random.one(in: 2) { say(.decline([offer.id]), on: session) }
    }
  }

  private mutating func setRole() {
    let name = "role-\(random.next() % 2)"
    let limit = Resources(
      cpuMillis: Int64.random(in: 0...20, using: &random) * 1_000,
      memory: .max,
      disk: .max
    )
    let commands: [OperatorCommand] = [
      .role(RoleChange(name: name, weight: Double.random(in: 0.5...4, using: &random))),
      .role(RoleChange(name: name, limit: .amounts(limit))),
      .role(RoleChange(name: name, limit: RoleChange.Quota.none)),
      .forgetRole(name),
    ]
    story.order(commands[Int.random(in: 0..<commands.count, using: &random)])
  }
}
