import CGlibc
import Dispatch
import Synchronization

/// Memory that lies between live blocks, so that `free` alone keeps it in the process.
enum FreedMemory {
  private static let isTrimDue = Atomic(false)

  /// Returns it to the system, at most once in two seconds.
  static func trimSoon() {
    guard !isTrimDue.exchange(true, ordering: .relaxed) else { return }
    DispatchQueue.global().asyncAfter(deadline: .now() + 2) {
      isTrimDue.store(false, ordering: .relaxed)
      malloc_trim(0)
    }
  }
}
