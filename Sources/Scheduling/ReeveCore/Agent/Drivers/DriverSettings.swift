package import ReeveModel

/// The drivers of a node, and the rules for its images.
package struct DriverSettings: Hashable, Sendable {
  /// The names of the drivers, in the order in which tasks without a driver prefer them.
  package var names: [String]
  /// Whether the tasks of different owners run with different accounts.
  package var separatesUsers: Bool
  /// An image that Reeve has fetched is removed after this time without use.
  package var imageLifetime: TimeSpan
  /// The maximum size of all images that Reeve has fetched, in bytes.
  package var imageBytes: Int64

  package init(
    names: [String] = [],
    separatesUsers: Bool = false,
    imageLifetime: TimeSpan = defaultImageLifetime,
    imageBytes: Int64 = defaultImageBytes
  ) {
    self.names = names
    self.separatesUsers = separatesUsers
    self.imageLifetime = imageLifetime
    self.imageBytes = imageBytes
  }

  package static let defaultImageLifetime = TimeSpan.seconds(7 * 24 * 3_600)
  package static let defaultImageBytes: Int64 = 20 << 30

  /// Whether a driver talks to a container engine. It then runs as the agent, and all users share its images.
  package static func usesEngine(_ driver: String) -> Bool { driver == "docker" || driver == "podman" }
}
