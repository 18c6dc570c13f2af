import Glibc
import ReeveProcess

/// Finds and starts the supervisor of a node.
enum SupervisorSocket {
  /// Connects to the supervisor of `directory`. `nil`: there is none.
  static func open(in directory: String) throws(SupervisorError) -> Int32? {
    // The address refers to the open directory. Its path may be too long for a socket address.
    let parent = Glibc.open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard parent >= 0 else { throw .cannotConnect(directory: directory, errno: errno) }
    defer { close(parent) }
    guard let file = connectSocket(to: "/proc/self/fd/\(parent)/spawn.sock", type: SOCK_STREAM) else {
      let reason = errno
      if reason == ENOENT || reason == ECONNREFUSED { return nil }
      throw .cannotConnect(directory: directory, errno: reason)
    }
    var size: Int32 = 1 << 20
    setsockopt(file, SOL_SOCKET, SO_SNDBUF, &size, socklen_t(MemoryLayout<Int32>.size))
    return file
  }

  /// Starts a supervisor and waits until it listens.
  ///
  /// The supervisor moves to a session of its own and closes inherited descriptors. If another one has
  /// started meanwhile, this call succeeds, and the caller's next try finds that one.
  static func start(
    _ executable: String,
    directory: String,
    isOwned: Bool,
    needsDevices: Bool,
    until deadline: inout ContinuousClock.Instant,
    onScopeProblem: (String) -> Void
  ) throws(SupervisorError) {
    let pid: pid_t
    let command = [executable, "--directory", directory] + (needsDevices ? ["--devices"] : [])
    do {
      // An owned supervisor stays in the control group of its batch job.
      if !isOwned, let manager = ServiceManager.current {
        let start = ContinuousClock.now
        pid = try TaskScope.spawn(command, of: directory, by: manager, onProblem: onScopeProblem)
        deadline += .now - start
      } else {
        pid = try ProcessSpawn.start(command + (isOwned ? ["--owner", "\(getpid())"] : []))
      }
    } catch { throw .cannotStart(executable: executable, reason: "\(error)") }
    // The started process exits when its daemon is ready.
    var status: Int32 = 0
    while waitpid(pid, &status, WNOHANG) == 0 {
      guard ContinuousClock.now < deadline else { return }
      usleep(1_000)
    }
    if status & 0xFF00 == 127 << 8 {
      throw .cannotStart(executable: executable, reason: "not an executable file")
    }
  }
}
