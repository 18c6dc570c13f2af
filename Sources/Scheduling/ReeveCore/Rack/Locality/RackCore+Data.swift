import ReeveModel

// Locates files for nodes, for other racks and for the master.
extension RackCore {
  mutating func receive(_ data: NodeData, from node: Int) {
    locality.catalogue.recordItems(data.stored, on: node)
    for item in data.stored { answerDataLookups(of: item.name) }
    locality.catalogue.drop(data.dropped, on: node)
    for page in data.dataSetPages { locality.catalogue.shares.record(page, on: node) }
    if !data.stored.isEmpty || !data.dataSetPages.isEmpty, !backlog.isEmpty { backlog.hasGrown = true }
    if let images = data.images { receive(images, from: node) }
    if let figures = data.figures { nodes.record(figures, of: node) }
    for name in data.missingInputs { locateInput(name, for: node) }
  }

  /// Locates a file for a node. If this rack has none, the master asks the others.
  private mutating func locateInput(_ name: DataName, for node: Int) {
    // If the catalogue lists a copy on this node, it is outdated.
    locality.catalogue.drop([name], on: node)
    if let location = location(of: name, for: node) { return outbox.locate(location, for: node) }
    locality.lookups.add(node, for: name)
    master.requestLocation(name)
  }

  /// Addresses of the nodes that have a file.
  ///
  /// Their order differs from node to node. Otherwise all nodes would first ask the same one.
  private func location(of name: DataName, for node: Int?) -> DataLocation? {
    guard let location = locality.catalogue.location(of: name) else { return nil }
    let connectedNodes = location.nodes.filter { $0 != node && nodes[$0].isConnected }
    guard !connectedNodes.isEmpty else { return nil }
    let first = (node ?? 0) % connectedNodes.count
    let ordered = connectedNodes[first...] + connectedNodes[..<first]
    return DataLocation(location.item, at: ordered.prefix(Self.addressesMax).map { nodes[$0].address })
  }

  private static let addressesMax = 8
  /// Only the first inputs of a launch choose its node, because each pass over the backlog examines them.
  private static let placedInputsMax = 128

  private mutating func answerDataLookups(of name: DataName) {
    for node in locality.lookups.takeAskers(of: name) where nodes[node].isConnected {
      if let location = location(of: name, for: node) { outbox.locate(location, for: node) }
    }
  }

  /// Handles requests and answers from other racks, which arrive through the master.
  mutating func apply(_ exchange: DataExchange) {
    for (node, name) in locality.catalogue.copies(of: exchange.withdrawn) {
      locality.catalogue.drop([name], on: node)
      if nodes[node].isConnected { outbox.supersede(name, on: node) }
    }
    for name in exchange.bound {
      for node in locality.lookups.takeAskers(of: name.unbound) where nodes[node].isConnected {
        outbox.bind(name, on: node)
      }
    }
    for query in exchange.queries { answer(query) }
    for name in exchange.soughtNames {
      if let location = location(of: name, for: nil) { master.located(location) }
    }
    for var location in exchange.located {
      location.isRemote = true
      for node in locality.lookups.takeAskers(of: location.item.name) where nodes[node].isConnected {
        outbox.locate(location, for: node)
      }
    }
  }

  /// Tells the master which nodes have the inputs of a queued task, so that it can choose a rack.
  private mutating func answer(_ query: InputQuery) {
    let bytes = locality.catalogue.bytes(of: query.names, nodes: nodes.rooms.count) ?? []
    let holders = bytes.indices.filter { bytes[$0] > 0 }.map {
      InputHolder(query: query.id, node: nodes[$0].number, bytes: bytes[$0])
    }
    master.answerQuery(query.id, with: holders)
  }

  /// The inputs and preferred nodes of a launch, with placeholders replaced, or its image.
  ///
  /// `.none`: no inputs, or an invalid name. The node reports invalid names.
  mutating func inputs(of launch: LaunchBatch.Launch, line: Int, of batch: LaunchBatch) -> InputsNumber {
    guard launches.templates.hasAffinity(launch.template) else { return .none }
    let sharedTemplate = launches.templates[launch.template]
    guard !sharedTemplate.template.inputs.isEmpty || !sharedTemplate.template.preferences.isEmpty else {
      return sharedTemplate.template.hasImage ? image(of: sharedTemplate.template) : .none
    }
    let placeholders = Placeholders(
      job: sharedTemplate.job,
      task: batch.names[line],
      attempt: launch.attempt,
      index: launch.index,
      value: launch.index == nil || batch.values.isEmpty ? nil : batch.values[line],
      outputs: batch.outputs(of: line)
    )
    let inputs = Array(sharedTemplate.template.inputs.prefix(Self.placedInputsMax))
    guard let names = try? placeholders.names(ofInputs: inputs, in: sharedTemplate.fileID) else {
      return .none
    }
    let rules = placeholders.expand(preferences: sharedTemplate.template.preferences)
    let preferred = rules.isEmpty ? nil : nodes.constraints.nodes(meeting: rules)
    return locality.catalogue.retain(Array(names.prefix(Self.placedInputsMax)), preferring: preferred)
  }
}
