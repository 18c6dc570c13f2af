import Foundation
import Glibc
import ReeveModel

/// Returns the path of a built program.
///
/// `Scripts/test` names a directory with copies that all users can run. Otherwise the program is beside the tests.
package func builtProgram(_ name: String) throws -> String {
  let own = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
  let directory =
    ProcessInfo.processInfo.environment["REEVE_PROGRAMS"]
    ?? URL(filePath: own).deletingLastPathComponent().path
  guard access("\(directory)/\(name)", X_OK) == 0 else {
    throw Refusal(.unavailable, "\(name) not found in \(directory)", hint: "run the tests with Scripts/test")
  }
  return "\(directory)/\(name)"
}
