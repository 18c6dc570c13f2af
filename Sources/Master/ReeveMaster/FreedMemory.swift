import CGlibc
import Dispatch
import Foundation
import Synchronization

/// Memory that lies between live blocks, so that `free` alone keeps it in the process.
enum FreedMemory {
  private static let isTrimDue = Atomic(false)
  /// Smaller changes aren't worth a pass over the heap.
  private static let notableBytes = 8 << 20
  private static let watchInterval = DispatchTimeInterval.seconds(5)

  /// Returns it after the process has grown, because no budget counts the objects that a request needs for a moment.
  ///
  /// Passes continue while they pay, so that one follows the last request.
  static func watch(from trimmedBytes: Int = residentBytes, hasPaid: Bool = false) {
    DispatchQueue.global().asyncAfter(deadline: .now() + watchInterval) {
      let before = residentBytes
      guard hasPaid || before > trimmedBytes + notableBytes else {
        return watch(from: min(before, trimmedBytes))
      }
      malloc_trim(0)
      let after = residentBytes
      watch(from: after, hasPaid: before > min(after, trimmedBytes) + notableBytes)
    }
  }

  static var residentBytes: Int {
    let text = (try? String(contentsOfFile: "/proc/self/statm", encoding: .utf8)) ?? ""
    return (text.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0)
      * sysconf(Int32(_SC_PAGESIZE))
  }

  /// Returns it to the system, at most once in two seconds.
  static func trimSoon() {
    guard !isTrimDue.exchange(true, ordering: .relaxed) else { return }
    DispatchQueue.global().asyncAfter(deadline: .now() + 2) {
      isTrimDue.store(false, ordering: .relaxed)
      malloc_trim(0)
    }
  }
}
