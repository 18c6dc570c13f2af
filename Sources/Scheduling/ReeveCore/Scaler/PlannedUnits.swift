import ReeveModel

/// The custom resources that a plan leaves free on a machine.
struct PlannedUnits: Hashable, Sendable {
  private var unused: [CustomResourceAmount]
  /// The free thousandths of each shared GPU, in ascending order.
  private var freeMillisOfSharedGPUs: [Int64] = []

  init(_ units: [CustomResourceAmount]) { unused = units }

  /// How many times a request fits. A fraction never spans two GPUs.
  func count(of unit: CustomResourceAmount) -> Int {
    let unusedUnits = max(0, unused[unit.name]?.count ?? 0)
    guard unit.isFraction else { return Int(unusedUnits / max(1, unit.count)) }
    return Int(freeMillisOfSharedGPUs.reduce(unusedUnits * (1_000 / unit.millis)) { $0 + $1 / unit.millis })
  }

  /// Subtracts a request a number of times. Like an agent, it fills the fullest shared GPUs first.
  mutating func subtract(_ unit: CustomResourceAmount, times count: Int) {
    guard let index = unused.firstIndex(where: { $0.name == unit.name }) else { return }
    guard unit.isFraction else {
      unused[index].count -= unit.count * Int64(count)
      return
    }
    var remainingCount = Int64(count)
    var device = 0
    while remainingCount > 0 {
      if device == freeMillisOfSharedGPUs.count {
        freeMillisOfSharedGPUs.append(1_000)
        unused[index].count -= 1
      }
      let placed = min(remainingCount, freeMillisOfSharedGPUs[device] / unit.millis)
      freeMillisOfSharedGPUs[device] -= placed * unit.millis
      remainingCount = remainingCount - placed
      device = device + 1
    }
    freeMillisOfSharedGPUs.sort()
  }
}
