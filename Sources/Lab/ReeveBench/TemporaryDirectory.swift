import Foundation
import ReeveModel

/// A new directory in `$TMPDIR`.
struct TemporaryDirectory: Sendable {
  let path: String

  init(_ name: String) throws(Refusal) {
    let parent = getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp"
    var template = Array("\(parent)/reeve-bench-\(name).XXXXXX".utf8CString)
    guard let createdPath = mkdtemp(&template) else {
      throw Refusal(
        .unavailable,
        "can't create a directory in \"\(parent)\": \(String(cString: strerror(errno)))"
      )
    }
    path = String(cString: createdPath)
  }

  /// Removes the directory. Files that can't be removed stay.
  func remove() { try? FileManager.default.removeItem(atPath: path) }
}
