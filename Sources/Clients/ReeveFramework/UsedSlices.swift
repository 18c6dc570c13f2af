import ReeveAPI
import ReeveModel

/// Returns how many slices of each offer the tasks use, as the master computes it.
///
/// Tasks that are invalid or don't fit needn't count right, because the master rejects them.
package func usedSlices(of offers: [Offer], by tasks: [TaskSpec]) -> [Int] {
  if offers.count == 1, offers[0].count == 1 { return [1] }
  var packing = SlicePacking(offers.map { (ReeveModel.Resources(clamping: $0.resources), Int($0.count)) })
  _ = packing.put(tasks.map { (ReeveModel.Resources(clamping: $0.reservation), $0.taskCount) })
  return packing.used
}

extension ReeveModel.Resources {
  fileprivate init(clamping amounts: Resources) {
    let millis = min(amounts.cpus > 0 ? (amounts.cpus * 1_000).rounded() : 0, Double(Limits.cpuMillis))
    self.init(cpuMillis: Int64(millis), memory: max(0, amounts.memoryBytes), disk: max(0, amounts.diskBytes))
  }
}

extension TaskSpec {
  fileprivate var reservation: Resources {
    let defaults = TaskTemplate.defaultResources
    return Resources(
      cpus: hasCpus ? cpus : Double(defaults.cpuMillis) / 1_000,
      memoryBytes: hasMemoryBytes ? memoryBytes : defaults.memory,
      diskBytes: hasDiskBytes ? diskBytes : defaults.disk
    )
  }

  fileprivate var taskCount: Int {
    guard hasArray else { return 1 }
    guard !array.indices.isEmpty else { return max(Int(array.count), array.values.count) }
    return (try? TaskArray.parse(array.indices, field: ""))?.runs.reduce(0) { $0 + Int($1.count) } ?? 0
  }
}
