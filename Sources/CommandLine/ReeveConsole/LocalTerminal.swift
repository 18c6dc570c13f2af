import Glibc
import ReeveAPI
import Synchronization
import SwiftProtobuf

/// The terminal on standard input of this process.
package enum LocalTerminal {
  /// It has no optional, because optimised Swift 6.3 starts this static `Mutex` with zero bytes instead of `nil`.
  private struct State {
    /// The settings from before the raw mode.
    var settings = termios()
    var isRaw = false
    var isClosed = false
  }

  private static let state = Mutex(State())

  package static func require() throws(UsageError) {
    if isatty(STDIN_FILENO) == 0 {
      throw UsageError(
        "--pty needs a terminal on standard input",
        hint: "leave it out, or connect with `ssh -t`"
      )
    }
  }

  static var size: Reeve_Api_V1_TerminalSize {
    var size = winsize()
    _ = ioctl(STDIN_FILENO, UInt(TIOCGWINSZ), &size)
    return .with {
      $0.rows = Int32(size.ws_row)
      $0.columns = Int32(size.ws_col)
    }
  }

  static var type: String { getenv("TERM").map { String(cString: $0) } ?? "" }

  /// Passes all keys on unchanged, including Ctrl-C.
  static func makeRaw() {
    state.withLock { state in
      var settings = termios()
      guard !state.isClosed, !state.isRaw, tcgetattr(STDIN_FILENO, &settings) == 0 else { return }
      state.settings = settings
      state.isRaw = true
      cfmakeraw(&settings)
      tcsetattr(STDIN_FILENO, TCSANOW, &settings)
    }
  }

  /// Ends the raw mode. `forGood` is for a process that is about to exit, while another thread may still attach.
  static func restore(forGood: Bool = false) {
    state.withLock { state in
      if forGood { state.isClosed = true }
      if state.isRaw { tcsetattr(STDIN_FILENO, TCSANOW, &state.settings) }
      state.isRaw = false
    }
  }
}
