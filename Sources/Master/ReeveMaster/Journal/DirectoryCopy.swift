import Foundation
import ReeveReplication

/// A copy of a master's directory, which is made before a step that rewrites its files.
enum DirectoryCopy {
  /// These files describe running processes.
  private static let uncopiedNames: Set = ["lock", "lease", "standbys"]

  /// Copies `directory` to `staging`, and lets `place` move the durable copy to its final path.
  ///
  /// A crash or a failure leaves no partial copy at that path.
  /// - Throws: The errors of the file system, and those of `place`.
  static func make(of directory: String, in staging: String, place: () throws -> Void) throws {
    let files = FileManager.default
    try? files.removeItem(atPath: staging)
    defer { try? files.removeItem(atPath: staging) }
    try files.createDirectory(
      atPath: staging,
      withIntermediateDirectories: true,
      attributes: [.posixPermissions: 0o700]
    )
    for name in try files.contentsOfDirectory(atPath: directory) where !uncopiedNames.contains(name) {
      // A link, for example to an archive on another disk, would name the rewritten files.
      let source = URL(filePath: "\(directory)/\(name)").resolvingSymlinksInPath().path
      try files.copyItem(atPath: source, toPath: "\(staging)/\(name)")
    }
    try syncFiles(in: staging)
    try place()
  }
}
