/// The container of a task: an image, a driver, or both.
///
/// The working directory is the task's `directory`, and GPUs are its resource `gpu`.
package struct ContainerSpec: Hashable, Sendable {
  /// The image as the driver names it, such as `python:3.13`. Empty: none. A driver is then named.
  package var image: String
  /// The name of the driver. `nil`: any driver that takes the image.
  package var driver: String?
  /// Paths of the node that the container sees, besides those that the agent adds.
  package var mounts: [ContainerMount]
  package var network: ContainerNetwork
  package var pull: PullPolicy

  package init(
    image: String = "",
    driver: String? = nil,
    mounts: [ContainerMount] = [],
    network: ContainerNetwork = .host,
    pull: PullPolicy = .missing
  ) {
    self.image = image
    self.driver = driver
    self.mounts = mounts
    self.network = network
    self.pull = pull
  }

  /// The node attribute with one value for each healthy driver.
  package static let driverAttribute = "driver"
  /// The node attribute with one value for each `ImageKind` that a healthy driver takes.
  package static let imagesAttribute = "images"

  /// The condition for nodes that can run the container.
  package var constraint: AttributeConstraint {
    guard let driver else {
      return AttributeConstraint(Self.imagesAttribute, in: [ImageKind(of: image).rawValue])
    }
    return AttributeConstraint(Self.driverAttribute, in: [driver])
  }

  /// The key of job files that `constraint` follows from.
  package var constraintKey: String { driver == nil ? "image" : "driver" }

  /// Upper bound of the size on the wire, in bytes.
  package var wireBytesMax: Int {
    mounts.reduce(32 + image.utf8.count + (driver?.utf8.count ?? 0)) {
      $0 + $1.source.utf8.count + $1.target.utf8.count + 16
    }
  }
}

/// The network that a container sees.
package enum ContainerNetwork: UInt8, Sendable, CaseIterable {
  /// The network of the node.
  case host
  /// Only a loopback interface of its own.
  case none

  /// The name in files and options.
  package var word: String { "\(self)" }

  package init?(word: String) {
    guard let matchingCase = Self.allCases.first(where: { $0.word == word }) else { return nil }
    self = matchingCase
  }
}

/// Decides when a node pulls the image of a task.
package enum PullPolicy: UInt8, Sendable, CaseIterable {
  /// Pull the image if the node doesn't have it.
  case missing
  /// Ask the registry before each attempt, because tags can move.
  case always
  /// Fail the task if the node doesn't have the image.
  case never

  /// The name in files and options.
  package var word: String { "\(self)" }

  package init?(word: String) {
    guard let matchingCase = Self.allCases.first(where: { $0.word == word }) else { return nil }
    self = matchingCase
  }
}

extension TaskTemplate {
  /// All constraints that the node must meet: the user's, and the one of the container. Sorted.
  package var nodeConstraints: [AttributeConstraint] {
    guard let container else { return constraints }
    return (constraints + [container.constraint]).normalised
  }

  /// Whether the task names an image. Its command may then be empty, and the image's own command runs.
  package var hasImage: Bool { container?.image.isEmpty == false }
}

extension ContainerSpec {
  /// The kinds of images that a driver can take at most. Drivers that aren't listed may take all.
  private static let kindsOfBuiltInDrivers: [String: [ImageKind]] = [
    "docker": [.registry], "podman": [.registry], "kubernetes": [.registry],
    "bubblewrap": [.registry, .directory], "charliecloud": [.registry, .directory],
  ]

  /// Rejects containers that are invalid on any cluster. Errors name fields below `path` (`tasks[4]`).
  package func validate(at path: String) throws(Refusal) {
    if image.isEmpty, driver == nil {
      let key =
        !mounts.isEmpty ? "mounts" : network != .host ? "network" : pull != .missing ? "pull" : "image"
      throw Refusal(
        .invalid,
        field: "\(path).\(key)",
        "the task has container settings, but neither an image nor a driver",
        hint: "add an image, such as python:3.13, or a driver, such as bubblewrap"
      )
    }
    if !image.isEmpty { try Self.validate(image: image, field: "\(path).image") }
    if let driver { try Self.validate(driver: driver, field: "\(path).driver") }
    if let driver, let kinds = Self.kindsOfBuiltInDrivers[driver], !kinds.contains(ImageKind(of: image)) {
      throw Refusal(
        .invalid,
        field: "\(path).image",
        "the driver \(driver.quoted) can't use \(ImageKind(of: image).words), such as \(image.quoted)",
        hint: "use an image such as python:3.13, or leave out the driver"
      )
    }
    if image.isEmpty, pull != .missing {
      throw Refusal(
        .invalid,
        field: "\(path).pull",
        "the task has the pull policy \(pull.word.quoted), but no image",
        hint: "add an image, or remove the pull policy"
      )
    }
    try mounts.validate(field: "\(path).mounts")
  }

  /// Rejects images that a driver could mistake for an option or for several words.
  package static func validate(image: String, field: String) throws(Refusal) {
    let hint = "use a name such as python:3.13, or an absolute path on the node"
    if image.utf8.count > Limits.imageBytes {
      throw Refusal(
        .invalid,
        field: field,
        "the name of the image has \(image.utf8.count) bytes, but the limit is \(Limits.imageBytes)",
        hint: hint
      )
    }
    if ImageKind.isRelative(image) {
      throw Refusal(.invalid, field: field, "the image \(image.quoted) isn't an absolute path", hint: hint)
    }
    let isPath = image.hasPrefix("/")
    let isPlain = image.utf8.allSatisfy { isPath ? $0 >= 0x20 && $0 != 0x7f : $0 > 0x20 && $0 < 0x7f }
    if image.isEmpty || !isPlain || image.hasPrefix("-") {
      throw Refusal(.invalid, field: field, "invalid image \(image.quoted)", hint: hint)
    }
    if zip(image.utf8, image.utf8.dropFirst()).contains(where: { $0 == (0x25, 0x7b) }) {
      throw Refusal(
        .invalid,
        field: field,
        "the image \(image.quoted) has a placeholder",
        hint: "write one task for each image, because placeholders aren't replaced in images"
      )
    }
  }

  /// Rejects names of drivers that can't be the name of a file and the value of an attribute.
  package static func validate(driver: String, field: String) throws(Refusal) {
    let isPlain = driver.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    guard isPlain, driver.utf8.count <= Limits.driverBytes, let first = driver.first, !"-.".contains(first)
    else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid driver \(driver.quoted)",
        hint: "use up to \(Limits.driverBytes) letters, digits, '-', '_' or '.', such as docker"
      )
    }
  }
}
