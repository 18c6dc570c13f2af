/// An image that a driver has fetched on a node.
package struct NodeImage: Hashable, Sendable {
  /// The image as tasks name it, such as `python:3.13`.
  package var name: String
  package var driver: String
  /// The digest that the driver printed. Empty: unknown.
  package var digest: String
  /// Size on disk. 0: unknown.
  package var bytes: Int64
  /// When a task last used the image. Agents may report it up to a minute late.
  package var lastUsed: WallTime

  package init(name: String, driver: String, digest: String = "", bytes: Int64 = 0, lastUsed: WallTime) {
    self.name = name
    self.driver = driver
    self.digest = digest
    self.bytes = bytes
    self.lastUsed = lastUsed
  }
}

extension NodeImage {
  /// The names under which tasks look for the image: with any driver, and with this one.
  package var dataNames: [DataName] {
    [DataName(image: name, driver: nil), DataName(image: name, driver: driver)]
  }
}

extension TaskTemplate {
  /// The image that makes a node preferable for the task.
  ///
  /// Inputs take precedence, because each task has other ones. So does the wish to spread tasks. Images that
  /// are paths aren't pulled.
  /// - Parameter rule: the placement rule of the cluster.
  /// - Returns: `nil` if no image counts.
  package func preferredImage(under rule: PlacementRule) -> DataName? {
    guard let container, hasImage, inputs.isEmpty, (placement.rule ?? rule) == .pack,
      ImageKind(of: container.image) == .registry
    else { return nil }
    return DataName(image: container.image, driver: container.driver)
  }
}
