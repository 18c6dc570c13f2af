import Foundation
import Glibc
import ReeveModel

/// Returns the path of a program that is built beside the tests.
package func builtProgram(_ name: String) throws -> String {
  let own = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
  for path in [own] + CommandLine.arguments where path.hasPrefix("/") {
    let candidate = URL(filePath: path).deletingLastPathComponent().appending(path: name).path
    if access(candidate, X_OK) == 0 { return candidate }
  }
  throw Refusal(.unavailable, "\(name) not found next to the tests (\(own))", hint: "use `Scripts/test`")
}
