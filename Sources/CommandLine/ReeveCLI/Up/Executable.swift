import Glibc
import ReeveClient

/// Finds the file of this program, and the programs that belong to it.
package enum Executable {
  static var path: String {
    var buffer = [CChar](repeating: 0, count: 4_096)
    let count = readlink("/proc/self/exe", &buffer, buffer.count)
    guard count > 0 else { return CommandLine.arguments.first ?? "reeve" }
    let text = String(decoding: buffer[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self)
    // The kernel adds this suffix if the file was replaced. The new file has the same path.
    return text.hasSuffix(" (deleted)") ? String(text.dropLast(" (deleted)".count)) : text
  }

  /// The path of `reeve-spawn`: `REEVE_SPAWN`, or the file next to this program.
  static var supervisor: String {
    if let configuredPath = ClusterAddress.variable("REEVE_SPAWN") { return configuredPath }
    return beside("reeve-spawn")
  }

  /// The path of a program in the same directory.
  package static func beside(_ name: String) -> String {
    let path = path
    let directory = path.lastIndex(of: "/").map { path[..<$0] } ?? "."
    return "\(directory)/\(name)"
  }
}
