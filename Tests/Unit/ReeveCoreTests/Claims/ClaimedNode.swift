import ReeveCore
import ReeveModel
import ReeveSimulation
import ReeveTestSupport

/// One node with its attempts and claims. Times are seconds from now.
struct ClaimedNode {
  static let now = Now(boot: .second(0), wall: WallTime(microseconds: 1_000_000_000))

  private(set) var rooms = CapacityIndex()
  private(set) var occupants: [NodeOccupant] = []
  var table = ClaimTable()

  init(cpus: Int = 8, gpus: Int64 = 0) {
    rooms.append(NodeCapacity(number: 1, total: .cores(cpus), units: .gpus(millis: 1_000 * gpus)))
  }

  var timeline: NodeTimeline { NodeTimeline(of: rooms[0], with: occupants, at: .second(0)) }
  var inputs: ClaimInputs { ClaimInputs(rooms: rooms, at: Self.now) }

  mutating func run(_ needs: TaskNeeds, since: Int64 = 0, until end: Int64? = nil, endlessFrom: Int64? = nil)
  {
    var occupant = NodeOccupant(needs: needs, since: .second(since), latestEnd: end.map(Instant.second))
    occupant.endlessFrom = endlessFrom.map(Instant.second)
    occupants.append(occupant)
    rooms.add(needs, to: 0)
  }

  mutating func wait(_ task: Applicant) { table.add(Claim(by: PassedTaskRule.self, on: 0, for: task)) }

  mutating func apply(_ rule: any StandingRule.Type, _ prepare: (inout ClaimInputs) -> Void) {
    var inputs = inputs
    prepare(&inputs)
    table.replaceStanding(by: rule.claims(in: inputs), rooms)
  }

  /// The number of such tasks that may start now.
  mutating func admits(_ task: Applicant) -> Int {
    guard !table[0].isEmpty else { return rooms[0].count(of: task.needs) }
    table.update(0, from: timeline, revision: 0)
    return min(rooms[0].count(of: task.needs), table.admission(of: task, on: 0, at: .second(0)).count)
  }
}

extension Instant {
  static func second(_ count: Int64) -> Instant { Instant(microseconds: count * 1_000_000) }
}

extension TaskNeeds {
  static func cpus(_ count: Int, gpuMillis: Int64 = 0) -> TaskNeeds {
    TaskNeeds(.cores(count), PlacementRequest(units: .gpus(millis: gpuMillis)))
  }
}

extension Applicant {
  /// A task of a queue in the first role. A smaller rank is better. Equal needs give equal shapes.
  static func task(_ needs: TaskNeeds, queue: Int = 0, rank: Double = 0, role: Int = 0, limit: Int64? = nil)
    -> Applicant
  {
    let shape = ShapeNumber(UInt32(needs.resources.cpuMillis + needs.gpuMillis))
    let position = QueuePosition(rank: rank, task: TaskNumber(1))
    let place = RequestRank.Place(queue: queue, position: position, rank: rank, rankWithShare: rank)
    var task = Applicant(
      key: RequestKey(.returned(FrameworkNumber(UInt32(queue))), shape),
      needs: needs,
      rank: RequestRank(role: role, place: place),
      bound: limit.map(TimeSpan.seconds)
    )
    task.boundWithStop = task.bound
    if needs.gpuMillis == 0 { task.rank.priorityAgainstGPUs = 0 }
    return task
  }
}
