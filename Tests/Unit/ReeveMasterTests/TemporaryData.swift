import Foundation
import ReeveCore
import ReeveMaster
import ReeveModel
import ReeveReplication

/// A snapshot file that was made unreadable.
struct Unreadable {
  let path: String
  var aside: String { path + ".whole" }

  func putBack() throws {
    try FileManager.default.removeItem(atPath: path)
    try FileManager.default.moveItem(atPath: aside, toPath: path)
  }
}

/// A data directory for one master, removed with the value.
final class TemporaryData {
  let path = FileManager.default.temporaryDirectory.path + "/reeve-master-" + UUID().uuidString
  private(set) var warnings: [String] = []
  /// Number of journaled entries.
  var written = 0

  deinit { try? FileManager.default.removeItem(atPath: path) }

  func open() throws -> MasterFiles {
    try MasterFiles(under: FileLease(taking: path + "/master")) { warnings.append($0) }
  }

  /// The state that a master restores if it starts now.
  func state() throws -> ClusterState {
    let files = try open()
    var core = MasterCore(restoring: files.takeState())
    try files.replay { _, entries, _, _ in for entry in entries { core.replay(entry) } }
    return core.state
  }

  func snapshots() throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: path + "/master/snapshots").sorted()
  }

  func segments() throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: path + "/master/journal")
      .filter { $0.hasSuffix(".segment") }.sorted()
  }

  /// Replaces a snapshot's file with a link to a directory, so that it opens but can't be read.
  func makeUnreadable(_ snapshot: String, _ name: String) throws -> Unreadable {
    let file = Unreadable(path: "\(path)/master/snapshots/\(snapshot)/\(name)")
    try FileManager.default.moveItem(atPath: file.path, toPath: file.aside)
    try FileManager.default.createSymbolicLink(atPath: file.path, withDestinationPath: path)
    return file
  }

  /// Changes one byte in the middle of a file of a snapshot.
  func harm(_ snapshot: String, _ name: String) throws {
    let url = URL(filePath: "\(path)/master/snapshots/\(snapshot)/\(name)")
    var bytes = try Data(contentsOf: url)
    bytes[bytes.count / 2] ^= 0x10
    try bytes.write(to: url)
  }
}
