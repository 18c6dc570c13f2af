package import ReeveModel

/// The total and free resources of a node. The master and the racks fit tasks with the same code.
package struct NodeCapacity: Sendable {
  package let number: NodeNumber
  /// Negative if the attempts on the node exceed its resources.
  package var free: Resources
  package private(set) var total: Resources
  /// Factors of 1 / `total`, which convert amounts into shares of the node.
  private(set) var scale: Shares
  package private(set) var gpuCount: Int64 = 0
  /// The totals of custom resources besides GPUs.
  private(set) var units: [CustomResourceAmount] = []
  package var extras = UsedExtras()
  /// Number of attempts and granted reservations.
  package var occupants = 0
  /// Whether a search considers the node.
  package var isOpen = false

  /// Counts are capped, because a task without needs fits any number of times and sums could overflow.
  static let countMax = 1_000_000

  package init(number: NodeNumber, total: Resources, units: [CustomResourceAmount] = []) {
    self.number = number
    self.total = total
    free = total
    scale = Shares(inverseOf: total)
    resize(to: total, units: units)
  }

  /// Changes the total resources. The used ones stay the same.
  package mutating func resize(to newTotal: Resources, units newUnits: [CustomResourceAmount]) {
    free += newTotal - total
    total = newTotal
    scale = Shares(inverseOf: newTotal)
    gpuCount = min(newUnits[CustomResourceAmount.gpuName]?.count ?? 0, Limits.units)
    units = newUnits.filter { $0.name != CustomResourceAmount.gpuName && $0.count > 0 }
  }

  // MARK: Fitting

  /// Number of GPUs that no task uses.
  var idleGPUs: Int64 { max(0, gpuCount - extras.wholeGPUs - Int64(extras.sharedGPUs.count)) }

  /// The largest request for GPUs that fits, in thousandths.
  @inline(__always) var largestGPURequest: Int64 {
    idleGPUs > 0 ? idleGPUs * 1_000 : extras.sharedGPUs.reduce(0) { max($0, 1_000 - $1.usedMillis) }
  }

  /// Number of units of a custom resource that no task uses.
  func idleUnits(of name: String) -> Int64 {
    guard name != CustomResourceAmount.gpuName else { return idleGPUs }
    return max(0, (units[name]?.count ?? 0) - (extras.units[name]?.count ?? 0))
  }

  /// Whether a task fits into the free resources.
  @inline(__always) package func fits(_ needs: TaskNeeds) -> Bool {
    needs.resources.fits(in: free) && extras.exclusiveCount == 0
      && (needs.gpuMillis == 0 || needs.gpuMillis <= largestGPURequest)
      && (!needs.hasOtherExtras || countByOtherExtras(needs) > 0)
  }

  /// Whether a task would fit if the node were empty.
  package func isLargeEnough(for needs: TaskNeeds) -> Bool {
    needs.resources.fits(in: total) && needs.gpuMillis <= gpuCount * 1_000
      && (!needs.hasOtherExtras || needs.units.fits(in: units))
  }

  /// Number of equal tasks that fit into the free resources.
  package func count(of needs: TaskNeeds) -> Int {
    guard fits(needs) else { return 0 }
    var count = min(needs.resources.count(in: free), Self.countMax)
    if needs.sharesGPU {
      let onShared = extras.sharedGPUs.reduce(0) { $0 + max(0, 1_000 - $1.usedMillis) / needs.gpuMillis }
      count = min(count, Int(onShared + idleGPUs * (1_000 / needs.gpuMillis)))
    } else if needs.gpuMillis > 0 {
      count = min(count, Int(idleGPUs * 1_000 / needs.gpuMillis))
    }
    return needs.hasOtherExtras ? min(count, countByOtherExtras(needs)) : count
  }

  private func countByOtherExtras(_ needs: TaskNeeds) -> Int {
    if needs.isExclusive && occupants > 0 || extras.groups.contains(needs.group) { return 0 }
    return needs.units.reduce(needs.isExclusive || !needs.group.isEmpty ? 1 : .max) {
      min($0, Int(idleUnits(of: $1.name) / $1.count))
    }
  }

  /// Whether the end of an occupant would free something that a task lacks.
  @inline(__always) func lacks(partOf occupant: TaskNeeds, for needs: TaskNeeds) -> Bool {
    let shortfall = needs.resources - free
    let usedResources = occupant.resources
    return shortfall.cpuMillis > 0 && usedResources.cpuMillis > 0
      || shortfall.memory > 0 && usedResources.memory > 0
      || shortfall.disk > 0 && usedResources.disk > 0 || needs.isExclusive || occupant.isExclusive
      || occupant.gpuMillis > 0 && needs.gpuMillis > largestGPURequest
      || !needs.group.isEmpty && needs.group == occupant.group
      || needs.units.contains { occupant.units[$0.name] != nil && $0.count > idleUnits(of: $0.name) }
  }

  // MARK: Use

  /// Adds equal tasks, even if they don't fit.
  package mutating func add(_ needs: TaskNeeds, count: Int = 1) {
    free -= needs.resources * count
    occupants += count
    if needs.hasExtras { for _ in 0..<count { addExtras(needs) } }
  }

  /// Removes a task. `device` is the GPU of its fraction. `nil`: unknown, or it has no fraction.
  package mutating func remove(_ needs: TaskNeeds, device: Int? = nil) {
    free += needs.resources
    occupants -= 1
    if needs.hasExtras { removeExtras(needs, device: device) }
  }

  /// The index in `sharedGPUs` of the fullest GPU that fits a fraction. Agents choose by the same rule.
  func bestSharedGPU(for millis: Int64) -> Int? {
    var best: (index: Int, usedMillis: Int64)?
    for (index, gpu) in extras.sharedGPUs.enumerated()
    where gpu.usedMillis + millis <= 1_000 && gpu.usedMillis > best?.usedMillis ?? 0 {
      best = (index, gpu.usedMillis)
    }
    return best?.index
  }

  /// Adds the extras of a task, without its CPU, memory and disk.
  /// - Parameters:
  ///   - needs: the task.
  ///   - device: the GPU that the agent has chosen for a fraction. `nil`: the choice is predicted.
  /// - Returns: the GPU of the task's fraction. `nil`: it has no fraction.
  @discardableResult mutating func addExtras(_ needs: TaskNeeds, device: Int? = nil) -> Int? {
    if needs.hasOtherExtras {
      for unit in needs.units { addUse(unit.count, of: unit.name) }
      if !needs.group.isEmpty { extras.groups.append(needs.group) }
      if needs.isExclusive { extras.exclusiveCount += 1 }
    }
    guard needs.sharesGPU else {
      extras.wholeGPUs += needs.gpuMillis / 1_000
      return nil
    }
    let chosenDevice =
      device ?? bestSharedGPU(for: needs.gpuMillis).map { extras.sharedGPUs[$0].device }
      ?? extras.sharedGPUs.reduce(0) { min($0, $1.device) } - 1
    if let index = extras.sharedGPUs.firstIndex(where: { $0.device == chosenDevice }) {
      extras.sharedGPUs[index].usedMillis += needs.gpuMillis
    } else {
      extras.sharedGPUs.append(UsedExtras.SharedGPU(device: chosenDevice, usedMillis: needs.gpuMillis))
    }
    return chosenDevice
  }

  /// Reverses `addExtras`. Without a `device`, a fraction is taken from the least used GPUs.
  mutating func removeExtras(_ needs: TaskNeeds, device: Int?) {
    if needs.hasOtherExtras {
      for unit in needs.units { addUse(-unit.count, of: unit.name) }
      if let index = extras.groups.firstIndex(of: needs.group) { extras.groups.remove(at: index) }
      if needs.isExclusive { extras.exclusiveCount = max(0, extras.exclusiveCount - 1) }
    }
    extras.wholeGPUs = max(0, extras.wholeGPUs - needs.gpuMillis / 1_000)
    var remainingMillis = needs.sharesGPU ? needs.gpuMillis : 0
    while remainingMillis > 0,
      let index = extras.sharedGPUs.firstIndex(where: { $0.device == device })
        ?? extras.sharedGPUs.enumerated().min(by: { $0.element.usedMillis < $1.element.usedMillis })?.offset
    {
      let freed = min(remainingMillis, extras.sharedGPUs[index].usedMillis)
      extras.sharedGPUs[index].usedMillis -= freed
      if extras.sharedGPUs[index].usedMillis == 0 { extras.sharedGPUs.remove(at: index) }
      remainingMillis -= freed
    }
  }

  /// Changes the number of used units of a custom resource besides GPUs.
  mutating func addUse(_ count: Int64, of name: String) {
    let index = extras.units.partitioningIndex { $0.name >= name }
    if index == extras.units.count || extras.units[index].name != name {
      extras.units.insert(CustomResourceAmount(name, 0), at: index)
    }
    extras.units[index].count = extras.units[index].count.saturatingAdd(count)
    if extras.units[index].count <= 0 { extras.units.remove(at: index) }
  }
}

/// Factors that convert amounts into shares of a node, because multiplying is much cheaper than dividing.
struct Shares: Sendable {
  var cpu: Double
  var memory: Double
  var disk: Double

  /// Without a resource, its factor is 0.
  init(inverseOf total: Resources) {
    func inverse(_ amount: Int64) -> Double { amount > 0 ? 1 / Double(amount) : 0 }
    cpu = inverse(total.cpuMillis)
    memory = inverse(total.memory)
    disk = inverse(total.disk)
  }

  func shares(of amounts: Resources) -> (cpu: Double, memory: Double, disk: Double) {
    (Double(amounts.cpuMillis) * cpu, Double(amounts.memory) * memory, Double(amounts.disk) * disk)
  }
}
