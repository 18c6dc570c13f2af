import ReeveModel

/// The health of a node's drivers.
///
/// A driver is lost after several consecutive failures of its check, and regained at the first pass.
struct DriverTable: Sendable {
  private var rows: [DriverHealth]

  private struct DriverHealth: Sendable {
    let name: String
    /// The result of the last check that has passed. `nil`: none has.
    var abilities: DriverAbilities?
    var failures = 0
    var isHealthy = false

    func supports(_ container: ContainerSpec) -> Bool {
      guard let abilities else { return false }
      if let driver = container.driver { return driver == name }
      return abilities.isDefault && abilities.kinds.contains(ImageKind(of: container.image))
    }
  }

  enum Choice: Equatable {
    case driver(String)
    /// The rack placed the launch before it learned that the driver is lost.
    case lost
    /// The attempt fails with this reason and message.
    case impossible(FailureReason, String)
  }

  init(_ names: [String]) { rows = names.map { DriverHealth(name: $0) } }

  var healthy: Set<String> { Set(rows.filter(\.isHealthy).map(\.name)) }

  /// The attributes that the healthy drivers add to the node. Some can repeat.
  var attributes: [TaskTemplate.Variable] {
    rows.filter(\.isHealthy).flatMap { row in
      let kinds = row.abilities.map { $0.isDefault ? $0.kinds : [] } ?? []
      return [TaskTemplate.Variable(name: ContainerSpec.driverAttribute, value: row.name)]
        + kinds.map { TaskTemplate.Variable(name: ContainerSpec.imagesAttribute, value: $0.rawValue) }
    }
  }

  /// Notes the result of a check. `nil`: it has failed.
  mutating func recordCheck(_ abilities: DriverAbilities?, of name: String, failuresMax: Int) {
    guard let i = rows.firstIndex(where: { $0.name == name }) else { return }
    if let abilities {
      rows[i] = DriverHealth(name: name, abilities: abilities, isHealthy: true)
    } else {
      rows[i].failures += 1
      if rows[i].failures >= failuresMax { rows[i].isHealthy = false }
    }
  }

  /// Chooses the driver of a task. If several could run it, one that has the image is preferred.
  func choose(for container: ContainerSpec, hasImage: (String) -> Bool) -> Choice {
    let capableDrivers = rows.filter { $0.supports(container) }
    guard !capableDrivers.isEmpty else {
      let missingText = container.driver.map { "working driver \($0.quoted)" } ?? "driver for this image"
      return .impossible(
        .driverFailed,
        "The node has no \(missingText). List the drivers of all nodes with `reeve nodes -o wide`."
      )
    }
    let healthy = capableDrivers.filter(\.isHealthy)
    guard let row = healthy.first(where: { hasImage($0.name) }) ?? healthy.first else { return .lost }
    guard container.image.isEmpty || row.abilities?.kinds != [] else {
      return .impossible(
        .imageMissing,
        "The driver \(row.name.quoted) takes no images. Leave out the image, or choose another driver."
      )
    }
    return .driver(row.name)
  }
}
