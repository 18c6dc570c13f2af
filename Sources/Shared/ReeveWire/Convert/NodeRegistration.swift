package import ReeveModel
import SwiftProtobuf

extension Reeve_V1_NodeStatement {
  /// Encodes a registration. The caller must set the cluster.
  package init(_ registration: NodeRegistration) {
    self.init()
    node = registration.node.rawValue
    name = registration.name
    incarnation = registration.incarnation
    serial = registration.serial
    address = registration.address
    total = Reeve_V1_Resources(registration.total)
    attributes = registration.attributes.map { Reeve_V1_Variable($0) }
    if !registration.running.isEmpty { running = Reeve_V1_StartColumns(registration.running.map(\.start)) }
    held = registration.running.map { Reeve_V1_Resources($0.resources) }
    units = registration.units.map { Reeve_V1_Units($0) }
    extras = registration.running.enumerated().filter { $0.element.placement != .none }.map { index, held in
      .with {
        $0.place = UInt32(index)
        $0.placement = Reeve_V1_PlacementRequest(held.placement)
        if let device = held.sharedGPU { $0.sharedGpu = UInt32(clamping: device) }
      }
    }
    if !registration.ends.isEmpty { ends = Reeve_V1_EndColumns(registration.ends) }
    obeyed = Reeve_V1_Generation(registration.obeyed)
    health = Reeve_V1_NodeHealth(registration.health)
    knowsWindows = registration.knowsWindows
    version = registration.version
    if let nodeWrites = registration.writes { writes = Reeve_V1_NodeWrites(nodeWrites) }
  }
}

extension NodeRegistration {
  package init(wire: Reeve_V1_NodeStatement) throws(WireError) {
    guard TaskName.isValid(wire.name) else {
      throw WireError("name", "invalid node name \(wire.name.quoted)")
    }
    self.init(
      node: NodeNumber(wire.node),
      name: wire.name,
      incarnation: wire.incarnation,
      serial: wire.serial,
      address: wire.address,
      total: try Resources("total", wire: wire.total, in: Limits.nodeAmounts),
      attributes: try Self.attributes(wire.attributes),
      units: try Self.units(wire),
      running: try Self.held(wire),
      ends: try [TaskEnd]("ends", wire: wire.ends),
      obeyed: try Generation("obeyed", wire: wire.obeyed),
      health: try NodeHealth(wire: wire.health)
    )
    knowsWindows = wire.knowsWindows
    version = ReleaseVersion(wire.version)?.description ?? ""
    if wire.hasWrites { writes = try NodeWrites("writes", wire: wire.writes) }
  }

  static func attributes(_ wire: [Reeve_V1_Variable]) throws(WireError) -> [TaskTemplate.Variable] {
    let attributes = wire.map { TaskTemplate.Variable(wire: $0) }
    do throws(Refusal) { try attributes.validateAttributes(field: "") } catch {
      throw WireError("attributes", error.message)
    }
    return attributes
  }

  private static func held(_ wire: Reeve_V1_NodeStatement) throws(WireError) -> [HeldAttempt] {
    let starts = try [TaskStart]("running", wire: wire.running)
    try check("held", length: wire.held.count, is: starts.count)
    let held = try parts("held", wire.held) { resources throws(WireError) in
      try Resources(wire: resources, in: Limits.nodeAmounts)
    }
    var attempts = zip(starts, held).map { HeldAttempt(start: $0, resources: $1) }
    for row in wire.extras {
      guard Int(row.place) < attempts.count else {
        throw WireError("extras", "index \(row.place) is out of range for \(attempts.count) attempts")
      }
      attempts[Int(row.place)].placement = try PlacementRequest("extras", wire: row.placement)
      let sharesGPU = row.hasSharedGpu && attempts[Int(row.place)].placement.hasExtras
      attempts[Int(row.place)].sharedGPU = sharesGPU ? Int(row.sharedGpu) : nil
    }
    return attempts
  }

  private static func units(_ wire: Reeve_V1_NodeStatement) throws(WireError) -> [CustomResourceAmount] {
    let units = try parts("units", wire.units, CustomResourceAmount.init(wire:))
    do throws(Refusal) { try units.validate(field: "units") } catch {
      throw WireError(error.field, error.message)
    }
    return units
  }
}
