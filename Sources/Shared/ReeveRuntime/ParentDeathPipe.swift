import Foundation
import Glibc
package import ReeveModel
import Synchronization

/// A pipe that shows child processes when their parent has died, for whatever reason.
///
/// The parent keeps the write end, and each child inherits the read end. A child reads the end of the file
/// once the parent is gone.
package final class ParentDeathPipe: Sendable {
  /// The file descriptor of the read end in a child.
  package static let descriptor: Int32 = 3

  /// The read end. The parent must pass it to each child as `descriptor`.
  package let childEnd: Int32
  private let ownEnd: Int32

  package init() throws(Refusal) {
    var ends: [Int32] = [-1, -1]
    guard pipe(&ends) == 0, ends.allSatisfy({ fcntl($0, F_SETFD, FD_CLOEXEC) == 0 }) else {
      throw Refusal(.unavailable, "can't create a pipe: \(String(cString: strerror(errno)))")
    }
    childEnd = ends[0]
    ownEnd = ends[1]
  }

  deinit {
    close(childEnd)
    close(ownEnd)
  }

  private static let isFollowed = Atomic<Bool>(false)

  /// Lets the program that replaces this one inherit the read end, if `follow` was called.
  static func leaveToNext() {
    if isFollowed.load(ordering: .relaxed) { _ = fcntl(descriptor, F_SETFD, 0) }
  }

  /// Ends this process when its parent has died: with SIGTERM, and after 10 s at once.
  package static func follow() {
    // Tasks must not inherit the read end, because they outlive this process.
    _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
    isFollowed.store(true, ordering: .relaxed)
    let thread = Thread {
      var byte: UInt8 = 0
      while true {
        let count = read(descriptor, &byte, 1)
        if count == 0 || count < 0 && errno != EINTR { break }
      }
      kill(getpid(), SIGTERM)
      sleep(10)
      _exit(1)
    }
    thread.stackSize = 1 << 16
    thread.start()
  }
}
