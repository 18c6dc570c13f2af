import ReeveCore
import ReeveModel
import ReeveSimulation
import ReeveTestSupport

/// A cluster whose frameworks answer every offer with tasks that never end.
///
/// All tasks of a role have one shape, so that its fair share can be computed.
struct SharedCluster {
  let total: Resources
  private var story = MasterStory()
  private let rack: Resources
  private let racks: Int
  private var members: [Member] = []
  private var roles: [Role] = []
  private var accepts = 0

  private struct Member {
    var id: String
    var role: Int
    var shape: Resources
    var count: Int
    var session: SessionNumber
  }

  init(racks: Int, frameworks: Int, dice: inout SeededRandom) {
    self.racks = racks
    rack = .cores(25 * 64, memory: 25 * 256)
    total = rack * racks
    roles = (0..<10).map { Role(name: "role-\($0)", weight: Double.random(in: 0.5...3, using: &dice)) }
    let shapes = roles.map { _ in
      Resources.cores(Int.random(in: 1...8, using: &dice), memory: Int.random(in: 1...32, using: &dice))
    }
    for i in 0..<frameworks {
      let role = i % roles.count
      // Some frameworks want little, most want more than their share.
      let count = Int.random(in: 0..<5, using: &dice) == 0 ? 20 : 2_000
      let session = SessionNumber(UInt64(1_000 + i))
      members.append(Member(id: "f-\(i)", role: role, shape: shapes[role], count: count, session: session))
    }
    for i in 0..<racks { story.connect("rack-\(i)", on: SessionNumber(UInt64(i) + 1)) }
    for role in roles { story.order(.role(RoleChange(name: role.name, weight: role.weight))) }
    for member in members {
      story.subscribe(member.id, on: member.session, role: roles[member.role].name)
      story.demand(member.count, of: member.shape, on: member.session)
    }
  }

  /// The claim of each role.
  var claims: [FairDivision.WeightedDemand] {
    roles.indices.map { role in
      let wanted = members.filter { $0.role == role }.reduce(Resources.zero) { $0 + $1.shape * $1.count }
      return FairDivision.WeightedDemand(weight: roles[role].weight, demanded: ResourceSet(wanted))
    }
  }

  /// Runs the cluster until no offers are left.
  /// - Returns: the dominant share of each role.
  func run() -> [Double] {
    var world = self
    var isQuiet = false
    while !isQuiet {
      let accepts = world.accepts
      world.report()
      isQuiet = world.accepts == accepts
    }
    return roles.map { role in
      let live = world.story.core.state.frameworks
      let used = live.live.filter { live[$0].info.role == role.name }.reduce(Resources.zero) {
        $0 + live[$1].used.standard
      }
      return used.dominantShare(of: total)
    }
  }

  /// Reports the resources of each rack, and accepts the resulting offers.
  private mutating func report() {
    for i in 0..<racks {
      let session = SessionNumber(UInt64(i) + 1)
      let free = rack - story.core.state.registry.racks[i].assigned
      story.offer(free, on: session, largest: rack)
      answer()
    }
  }

  private mutating func answer() {
    while true {
      let answers = members.flatMap { member in
        story.offered(on: member.session).map { (member, $0) }
      }
      guard !answers.isEmpty else { return }
      story.turn(answers.map { member, offer in accept(offer, by: member) })
    }
  }

  private mutating func accept(_ offer: FrameworkOffer, by member: Member) -> MasterEvent {
    accepts += 1
    let spec = JobSpec(filling: offer, of: JobID(member.id), accept: accepts)
    return .frameworkSaid(member.session, story.request(), .accept([offer.id], spec, hasRoom: true))
  }
}
