import OrderedCollections
import ReeveModel

// Frees shapes by mark and sweep, so that the path of a task counts no references.
extension MasterCore {
  mutating func sweepShapes(at now: Now, into effects: inout [MasterEffect]) {
    guard cluster.shapes.bytes > max(cluster.shapes.sweepBytes, settings.idleShapeBytesMax) else { return }
    let used = referencedShapes().union(shapesInBacklogs())
    guard cluster.shapes.keep(only: used) else { return }
    allocator.keepShapes(used)
    // An empty queue still has the memory of its lanes.
    if used.isEmpty, queue.pending.isEmpty { queue.ready.removeLanes() }
    for rack in cluster.state.registry.rackList {
      cluster.racks[rack].keepShapes(used)
      sendCommands(to: rack, at: now, into: &effects)
    }
  }

  /// The numbers that components may look up in a later turn.
  private func referencedShapes() -> Set<ShapeNumber> {
    var shapes = queue.ready.readyShapes
    shapes += frameworks.shapes
    shapes += data.windows.values.map { $0.shape }
    shapes += allocator.referencedShapes()
    for rack in cluster.nodes.racks { shapes += rack.charges.map { $0.shape } }
    for rack in cluster.racks.rows { shapes += rack.commands.shapes.map { $0.number } }
    return Set(shapes)
  }

  /// The shapes by which racks report and return unstarted attempts.
  private func shapesInBacklogs() -> [ShapeNumber] {
    let templates = Set(cluster.state.active.values.lazy.filter { !$0.hasStarted }.map { $0.template })
    return templates.flatMap { [$0, $0.alone] }.compactMap {
      cluster.shapes.existingNumber(cluster.state.shape(of: $0))
    }
  }

  func shapeViolations() -> [String] {
    let shapes = referencedShapes().union(cluster.racks.rows.flatMap { $0.definedShapes })
    return shapes.filter { !cluster.shapes.has($0) }.sorted().map { "shape \($0) is in use, but was removed" }
  }
}
