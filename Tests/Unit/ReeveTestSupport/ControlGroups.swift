import Foundation
import Glibc

/// Removes control groups that killed supervisors left behind. Usually the next supervisor of a node does
/// that, but a test has none.
/// - Parameter directory: The directory of a node, or one with nodes at any depth.
package func removeControlGroups(below directory: String) {
  // A supervisor lists its groups in this file.
  if let groups = try? String(contentsOfFile: "\(directory)/groups", encoding: .utf8) {
    for group in groups.split(separator: "\n") where group.contains("/reeve-") {
      removeGroup(String(group))
    }
  } else {
    for child in subdirectories(of: directory) { removeControlGroups(below: child) }
  }
}

private func removeGroup(_ group: String) {
  for child in subdirectories(of: group) { removeGroup(child) }
  // The kernel removes the files in a group.
  rmdir(group)
}

/// The paths of the directories in a directory, without links.
private func subdirectories(of directory: String) -> [String] {
  let names = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
  return names.map { "\(directory)/\($0)" }.filter { path in
    var status = stat()
    return lstat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
  }
}
