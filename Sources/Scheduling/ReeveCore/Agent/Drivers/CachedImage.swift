package import ReeveModel

/// Identifies an image on a node.
package struct ImageKey: Hashable, Comparable, Sendable {
  package var driver: String
  /// The image as tasks name it. A version that a later pull has replaced is named by its digest.
  package var name: String
  /// The owner of jobs whose account keeps the image. Empty: all jobs share it.
  package var owner: String

  package init(driver: String, name: String, owner: String = "") {
    self.driver = driver
    self.name = name
    self.owner = owner
  }

  package static func < (a: Self, b: Self) -> Bool {
    (a.driver, a.name, a.owner) < (b.driver, b.name, b.owner)
  }
}

/// An image that tasks have used on a node.
package struct CachedImage: Hashable, Sendable {
  package var key: ImageKey
  package var digest: String
  /// The same for all names of the image.
  package var id: String
  /// 0: unknown.
  package var bytes: Int64
  package var lastUsed: WallTime
  /// Whether Reeve has brought the image to the node. Other images are never removed.
  package var isFetched: Bool
  /// The owners of jobs for which the driver has fetched this version.
  package var users: [String]

  var imageUse: ImageUse { ImageUse(driver: key.driver, digest: digest) }

  /// The image as a line of the table on disk.
  package var line: String {
    let fields = [key.driver, key.name, key.owner, digest, "\(bytes)", "\(lastUsed.microseconds)"]
    return (fields + [id, "\(isFetched)"] + users).joined(separator: "\t")
  }
}

extension CachedImage {
  /// Reads a line of the table on disk. `nil`: it is damaged.
  package init?(line: Substring) {
    let fields = line.split(separator: "\t", omittingEmptySubsequences: false).map(String.init)
    guard fields.count >= 8, let bytes = Int64(fields[4]), Limits.amounts.contains(bytes),
      let micros = Int64(fields[5]), micros >= 0, let isFetched = Bool(fields[7])
    else { return nil }
    self.init(
      key: ImageKey(driver: fields[0], name: fields[1], owner: fields[2]),
      digest: fields[3],
      id: fields[6],
      bytes: bytes,
      lastUsed: WallTime(microseconds: micros),
      isFetched: isFetched,
      users: Array(fields[8...])
    )
  }
}
