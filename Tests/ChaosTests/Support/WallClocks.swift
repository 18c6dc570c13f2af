import Foundation
import Glibc
import ReeveProcess

/// Gives roles their own wall clocks, with a preloaded library.
///
/// libfaketime isn't used, because it leaves files in `/dev/shm` for each killed process.
struct WallClocks {
  private let directory: String

  private static let source = """
    #include <fcntl.h>
    #include <stdlib.h>
    #include <sys/mman.h>
    #include <sys/syscall.h>
    #include <time.h>
    #include <unistd.h>

    static volatile long *offset;

    __attribute__((constructor)) static void map_offset(void) {
      int file = open(getenv("CLOCK_OFFSET_FILE"), O_RDONLY);
      offset = mmap(NULL, sizeof *offset, PROT_READ, MAP_SHARED, file, 0);
      if (offset == MAP_FAILED) abort();
      close(file);
    }

    int clock_gettime(clockid_t clock, struct timespec *time) {
      int result = syscall(SYS_clock_gettime, clock, time);
      if (result == 0 && clock == CLOCK_REALTIME && offset != NULL) time->tv_sec += *offset;
      return result;
    }
    """

  /// Compiles the library.
  init(in directory: String) throws {
    self.directory = directory
    try Self.source.write(toFile: "\(directory)/clock.c", atomically: false, encoding: .utf8)
    let compiler = try ProcessSpawn.start([
      "/usr/bin/cc", "-shared", "-fPIC", "-o", "\(directory)/clock.so", "\(directory)/clock.c",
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
