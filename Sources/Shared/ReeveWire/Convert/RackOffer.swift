package import ReeveModel

extension Reeve_V1_RackOffer {
  package init(_ offer: RackOffer) {
    self.init()
    nodes = offer.nodes.map { $0.node.rawValue }
    availabilities = offer.nodes.map { UInt32($0.availability.rawValue) }
    freeCpuMillis = offer.nodes.map { $0.free.cpuMillis }
    freeMemory = offer.nodes.map { $0.free.memory }
    freeDisk = offer.nodes.map { $0.free.disk }
    occupants = offer.nodes.map { UInt32(clamping: $0.occupants) }
    for (index, node) in offer.nodes.enumerated() {
      if !node.extras.isEmpty { extras.append(Reeve_V1_UsedExtras(node.extras, at: index)) }
      if let profile = node.profile { profiles.append(Reeve_V1_NodeProfile(profile, at: index)) }
    }
    backlogShapes = offer.backlog.map { $0.shape.rawValue }
    backlogCounts = offer.backlog.map { UInt32(clamping: $0.count) }
    roles = offer.lowestPriorities.map { $0.role.rawValue }
    lowestPriorities = offer.lowestPriorities.map { $0.priority }
    prefersData = offer.localityWait != nil
    localityWaitMicros = offer.localityWait?.microseconds ?? 0
  }

  fileprivate func checkColumns() throws(WireError) {
    try check("availabilities", length: availabilities.count, is: nodes.count)
    try check("free_cpu_millis", length: freeCpuMillis.count, is: nodes.count)
    try check("free_memory", length: freeMemory.count, is: nodes.count)
    try check("free_disk", length: freeDisk.count, is: nodes.count)
    try check("occupants", length: occupants.count, is: nodes.count)
    try check("extras", indices: extras.map(\.index), of: nodes.count)
    try check("profiles", indices: profiles.map(\.index), of: nodes.count)
    try check("backlog_counts", length: backlogCounts.count, is: backlogShapes.count)
    try check("lowest_priorities", length: lowestPriorities.count, is: roles.count)
  }

  fileprivate func nodeOffer(at index: Int) throws(WireError) -> NodeOffer {
    guard let availability = NodeOffer.Availability(rawValue: UInt8(clamping: availabilities[index])) else {
      throw WireError("availabilities", "unknown availability \(availabilities[index])")
    }
    let free = Resources(
      cpuMillis: try check("free_cpu_millis", freeCpuMillis[index], in: Limits.freeAmounts),
      memory: try check("free_memory", freeMemory[index], in: Limits.freeAmounts),
      disk: try check("free_disk", freeDisk[index], in: Limits.freeAmounts)
    )
    return NodeOffer(
      node: NodeNumber(nodes[index]),
      availability: availability,
      free: free,
      occupants: Int(occupants[index])
    )
  }
}

extension RackOffer {
  package init(wire: Reeve_V1_RackOffer) throws(WireError) {
    try wire.checkColumns()
    self.init(
      nodes: try wire.nodes.indices.map(wire.nodeOffer(at:)),
      backlog: zip(wire.backlogShapes, wire.backlogCounts).map {
        ShapeBacklog(shape: ShapeNumber($0), count: Int($1))
      },
      lowestPriorities: zip(wire.roles, wire.lowestPriorities).map {
        RolePriority(role: RoleNumber($0), priority: $1)
      },
      localityWait: wire.prefersData
        ? try TimeSpan("locality_wait_micros", wire: wire.localityWaitMicros) : nil
    )
    for (row, extras) in zip(wire.extras, try parts("extras", wire.extras, UsedExtras.init(wire:))) {
      nodes[Int(row.index)].extras = extras
    }
    for (row, profile) in zip(wire.profiles, try parts("profiles", wire.profiles, NodeProfile.init(wire:))) {
      nodes[Int(row.index)].profile = profile
    }
  }
}

extension Reeve_V1_UsedExtras {
  fileprivate init(_ extras: UsedExtras, at index: Int) {
    self.init()
    self.index = UInt32(index)
    wholeGpus = UInt32(clamping: extras.wholeGPUs)
    sharedGpus = extras.sharedGPUs.map { Int32(clamping: $0.device) }
    sharedGpuMillis = extras.sharedGPUs.map { UInt32(clamping: $0.usedMillis) }
    units = extras.units.map { Reeve_V1_Units($0) }
    groups = extras.groups
    exclusiveCount = UInt32(clamping: extras.exclusiveCount)
  }
}

extension UsedExtras {
  fileprivate init(wire: Reeve_V1_UsedExtras) throws(WireError) {
    self.init()
    try check("shared_gpu_millis", length: wire.sharedGpuMillis.count, is: wire.sharedGpus.count)
    wholeGPUs = Int64(wire.wholeGpus)
    sharedGPUs = zip(wire.sharedGpus, wire.sharedGpuMillis).map {
      SharedGPU(device: Int($0), usedMillis: Int64($1))
    }
    units = try parts("units", wire.units, CustomResourceAmount.init(wire:))
    groups = wire.groups
    exclusiveCount = Int(wire.exclusiveCount)
  }
}

extension Reeve_V1_NodeProfile {
  fileprivate init(_ profile: NodeProfile, at index: Int) {
    self.init()
    self.index = UInt32(index)
    name = profile.name
    total = Reeve_V1_Resources(profile.total)
    units = profile.units.map { Reeve_V1_Units($0) }
    attributes = profile.attributes.map { Reeve_V1_Variable($0) }
  }
}

extension NodeProfile {
  fileprivate init(wire: Reeve_V1_NodeProfile) throws(WireError) {
    self.init(
      name: wire.name,
      total: try Resources("total", wire: wire.total, in: Limits.nodeAmounts),
      units: try parts("units", wire.units, CustomResourceAmount.init(wire:)),
      attributes: wire.attributes.map { TaskTemplate.Variable(wire: $0) }
    )
  }
}
