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
