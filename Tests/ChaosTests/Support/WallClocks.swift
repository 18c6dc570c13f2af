import Foundation
import Glibc
import ReeveProcess
import ReeveTestSupport

/// Gives roles their own wall clocks, with a preloaded library.
///
/// libfaketime isn't used, because it leaves files in `/dev/shm` for each killed process.
struct WallClocks {
  private let directory: String

  private static let source = Repository.file("Tests/Integration/clock_offset.c").path

  /// Compiles the library.
  init(in directory: String) throws {
    self.directory = directory
    let compiler = try ProcessSpawn.start([
      "/usr/bin/cc", "-shared", "-fPIC", "-o", "\(directory)/clock.so", Self.source,
    ])
    var status: Int32 = 0
    guard waitpid(compiler, &status, 0) == compiler, status == 0 else {
      throw ChaosError("can't compile the library for clock steps")
    }
  }

  /// Creates a clock with the true time.
  /// - Returns: The variables for the role's processes.
  func add(_ role: Role) -> [String: String] {
    set(role, to: 0)
    return ["LD_PRELOAD": "\(directory)/clock.so", "CLOCK_OFFSET_FILE": path(of: role)]
  }

  /// Sets a clock to this number of seconds after the true time.
  func set(_ role: Role, to seconds: Int) {
    let file = open(path(of: role), O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
    defer { close(file) }
    let isSet = withUnsafeBytes(of: seconds) { write(file, $0.baseAddress, $0.count) == $0.count }
    precondition(isSet, "can't write \(path(of: role))")
  }

  private func path(of role: Role) -> String { "\(directory)/clock-of-\(role)" }
}
