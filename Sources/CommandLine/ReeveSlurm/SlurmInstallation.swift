import CoreFoundation
import Foundation
import Glibc
import ReeveClient
import ReeveConsole
import ReeveModel

/// A directory with the commands. A file beside them leads to the cluster, because clients clear their environment.
package enum SlurmInstallation {
  /// Has a line `NAME=VALUE` for each variable. None of them is secret.
  private static let fileName = ".reeve-cluster"
  /// The variables that also serve other users than the one who installed the commands.
  private static let sharedVariables = ["REEVE_ADDRESS", "REEVE_DATA"]
  private static let homeVariables = ["HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME"]

  /// Links the commands to `program`. It replaces only the links of an earlier installation.
  package static func install(_ program: String, in directory: String) throws {
    let files = FileManager.default
    let links = SlurmProgram.names.map { "\(directory)/\($0)" }
    for link in links where owner(of: link) != nil {
      let target = (try? files.destinationOfSymbolicLink(atPath: link)) ?? ""
      guard target == program || target.hasSuffix("/reeve") else {
        throw UsageError("\(link.quoted) exists and isn't part of Reeve", hint: "choose another directory")
      }
    }
    let lines = try (EnclosingJob.clusterVariables + homeVariables).compactMap { name -> String? in
      guard let value = ClusterAddress.variable(name) else { return nil }
      let isPath = name != "REEVE_ADDRESS" && name != "REEVE_CLUSTER"
      return "\(name)=\(isPath ? try SubmitterContext.absolutePath(value) : value)\n"
    }
    do {
      try files.createDirectory(atPath: directory, withIntermediateDirectories: true)
      try lines.joined().write(toFile: "\(directory)/\(fileName)", atomically: true, encoding: .utf8)
      for link in links {
        unlink(link)
        try files.createSymbolicLink(atPath: link, withDestinationPath: program)
      }
    } catch {
      throw UsageError(
        "can't write to \(directory.quoted): \(error.localizedDescription)",
        hint: "check the path and its permissions"
      )
    }
  }

  /// The values for variables that this process lacks. If it names a cluster itself, only its home is added.
  static func variables() -> [String: String] {
    var variables =
      EnclosingJob.clusterVariables.contains { EnclosingJob.variable($0) != nil } ? [:] : storedVariables()
    if variables["HOME"] ?? ClusterAddress.variable("HOME") == nil, let account = getpwuid(getuid()) {
      variables["HOME"] = String(cString: account.pointee.pw_dir)
    }
    return variables
  }

  private static func storedVariables() -> [String: String] {
    let path = SlurmProgram.path
    let name = SlurmProgram.name
    let searched = (ClusterAddress.variable("PATH") ?? "").split(separator: ":").map { "\($0)/\(name)" }
    guard let link = path == name ? searched.first(where: { access($0, X_OK) == 0 }) : path else {
      return [:]
    }
    let file = "\(link.dropLast(name.count))\(fileName)"
    // In a directory such as /tmp, another user could add the file.
    guard let installer = owner(of: file), installer == owner(of: link),
      let text = try? String(contentsOfFile: file, encoding: .utf8)
    else { return [:] }
    var variables: [String: String] = [:]
    for line in text.split(separator: "\n") {
      let parts = line.split(separator: "=", maxSplits: 1).map(String.init)
      if parts.count == 2, installer == getuid() || sharedVariables.contains(parts[0]) {
        variables[parts[0]] = parts[1]
      }
    }
    return variables
  }

  private static func owner(of path: String) -> uid_t? {
    var status = stat()
    return lstat(path, &status) == 0 ? status.st_uid : nil
  }
}
