import Glibc

/// Finds the file of this program, and the programs that belong to it.
package enum Executable {
  package static var path: String {
    var buffer = [CChar](repeating: 0, count: 4_096)
    let count = readlink("/proc/self/exe", &buffer, buffer.count)
    guard count > 0 else { return CommandLine.arguments.first ?? "reeve" }
    let text = String(decoding: buffer[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self)
    // The kernel adds this suffix if the file was replaced. The new file has the same path.
    return text.hasSuffix(" (deleted)") ? String(text.dropLast(" (deleted)".count)) : text
  }

  /// The path of `reeve-spawn`: `REEVE_SPAWN`, or the file next to this program.
  package static var supervisor: String {
    guard let value = getenv("REEVE_SPAWN"), value.pointee != 0 else { return beside("reeve-spawn") }
    return String(cString: value)
  }

  package static let directory: String = {
    let path = Executable.path
    return path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
  }()

  /// Finds a program in the absolute directories of `PATH`, and then in `others`.
  package static func find(_ name: String, alsoIn others: [Substring] = []) -> String? {
    let directories = (getenv("PATH").map { String(cString: $0) } ?? "").split(separator: ":") + others
    return directories.map { "\($0)/\(name)" }.first { $0.hasPrefix("/") && access($0, X_OK) == 0 }
  }

  /// The path of a program in the same directory.
  package static func beside(_ name: String) -> String { "\(directory)/\(name)" }
}
