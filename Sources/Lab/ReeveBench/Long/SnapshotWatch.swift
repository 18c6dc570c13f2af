import Glibc
import ReeveModel
import ReeveRuntime

/// Notices when a master begins to write a snapshot. Polling would miss it, because it can take only milliseconds.
final class SnapshotWatch: Sendable {
  private let descriptor: Int32
  private static let cancelCheckMillis: Int32 = 100

  init(_ masterDirectory: String) throws(Refusal) {
    descriptor = inotify_init1(Int32(O_CLOEXEC))
    guard inotify_add_watch(descriptor, "\(masterDirectory)/snapshots", UInt32(IN_CREATE)) >= 0 else {
      throw Refusal(.unavailable, "can't watch \(masterDirectory): \(String(cString: strerror(errno)))")
    }
  }

  deinit { close(descriptor) }

  /// Waits for the next snapshot. It calls `body` on its own thread, so that no other work delays the call.
  func onNextSnapshot(_ body: @escaping @Sendable () -> Void) async throws {
    let isCancelled = LatestValue<Bool>()
    let end = Outbox<Void>()
    startThread("snapshot watch") { [self] in
      defer { end.close() }
      var request = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
      while isCancelled.value == nil {
        if poll(&request, 1, Self.cancelCheckMillis) > 0, isCancelled.value == nil { return body() }
      }
    }
    await withTaskCancellationHandler {
      _ = await end.next()
    } onCancel: {
      isCancelled.value = true
    }
    try Task.checkCancellation()
  }
}
