import Glibc
import ReeveProcess

/// The process at the other end of a local socket.
package struct PeerProcess: Equatable, Sendable {
  /// 0: unknown.
  package let pid: Int32

  package enum RunState: Sendable {
    case running
    /// Stopped by a signal.
    case stopped
    /// Stopped by a debugger.
    case traced
    case gone
  }

  /// Finds the process that listens on the other end of a connected socket.
  init(of file: Int32) { pid = peerProcessID(of: file) }

  init(pid: Int32) { self.pid = pid }

  package var state: RunState {
    switch ProcessStatus(of: pid)?.state {
    case "T": .stopped
    case "t": .traced
    case "Z", "X", nil: .gone
    default: .running
    }
  }

  /// Continues the process if a signal has stopped it.
  /// - Returns: whether it was stopped.
  @discardableResult package func resume() -> Bool {
    guard state == .stopped else { return false }
    kill(pid, SIGCONT)
    return true
  }

  /// Kills the process. Its guard starts another supervisor, and tasks continue.
  package func replace() { if pid > 0 { kill(pid, SIGKILL) } }
}
