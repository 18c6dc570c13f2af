import Foundation
import ReeveModel
import ReeveNode
import ReeveRuntime
import Synchronization

/// The copy of `reeve-relay` that tasks run. All users and containers reach it at the same path.
final class RelayProgram: Sendable {
  private let source: String
  private let copy: String
  private let isCopied = Mutex(false)

  /// - Parameters:
  ///   - driver: The path of `reeve-driver`, next to which the relay is installed.
  ///   - files: The node's files for drivers. Each container mounts their directory for sockets.
  init(beside driver: String, _ files: DriverDirectory) {
    source = driver.dropLast(driver.reversed().prefix { $0 != "/" }.count) + "reeve-relay"
    copy = "\(files.sockets)/reeve-relay"
  }

  /// Returns the path of the copy. The first call replaces that of an earlier agent.
  func path() throws -> String {
    try isCopied.withLock { isCopied in
      guard !isCopied else { return }
      guard let bytes = FileManager.default.contents(atPath: source) else {
        throw Refusal(.notFound, "\(source) not found", hint: "install all programs of Reeve on the node")
      }
      try FileTrust.check(program: source, field: "")
      let next = copy + ".new"
      try? FileManager.default.removeItem(atPath: next)
      // The mode is set at once, so that no other user can open the file for writing.
      let file = open(next, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o755)
      defer { close(file) }
      guard file >= 0, bytes.withUnsafeBytes({ write(file, $0.baseAddress, $0.count) }) == bytes.count,
        fchmod(file, 0o755) == 0, rename(next, copy) == 0
      else { throw Refusal(.unavailable, "can't write \(copy)", hint: "check the node's disk") }
      isCopied = true
    }
    return copy
  }

  /// Lets the relay run the command of a task in a terminal. `temporary` is the task's private directory.
  func addTerminal(to request: inout SpawnRequest, in temporary: String, driver: String?) throws {
    guard driver != "kubernetes" else {
      throw Refusal(.invalid, "a pod can't have a terminal", hint: "choose another driver with --driver")
    }
    request.arguments = [try path(), "hold"] + request.arguments
    request.environment = request.environment.overridden(by: ["REEVE_TERMINAL=\(temporary)"])
  }
}
