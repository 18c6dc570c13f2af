import Dispatch
import Glibc

/// The signals after which a role ends cleanly.
package let terminatingSignals = [SIGTERM, SIGINT]

@concurrent package func waitForTermination() async { await waitForSignal(among: terminatingSignals) }

/// The signals that interrupt a user's command. SIGHUP is left out if it is ignored, as with `nohup`.
package func interruptingSignals() -> [Int32] {
  var hangup = sigaction()
  sigaction(SIGHUP, nil, &hangup)
  let isIgnored = unsafeBitCast(hangup.__sigaction_handler.sa_handler, to: Int.self) == 1
  return [SIGINT, SIGTERM] + (isIgnored ? [] : [SIGHUP])
}

/// Calls `handler` for each of the signals, even while all async threads are busy. They no longer end the process.
/// - Returns: A function that ends the calls.
package func handleSignals(_ numbers: [Int32], with handler: @escaping @Sendable () -> Void) -> () -> Void {
  let sources = numbers.map { number in
    // Dispatch installs its handler a little later. With SIG_IGN, a signal before that would be lost.
    let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
    source.setEventHandler { handler() }
    source.resume()
    return source
  }
  return { for source in sources { source.cancel() } }
}

/// Waits until one of the signals arrives or the task is cancelled. The signals no longer end the process.
@concurrent package func waitForSignal(among numbers: [Int32]) async {
  let reply = Promise<Void>()
  let stopHandling = handleSignals(numbers) { reply.fulfill(()) }
  defer { stopHandling() }
  // The task is cancelled if another part of the role has failed. The wait must end then, so that the error
  // can end the role.
  await withTaskCancellationHandler {
    await reply.value
  } onCancel: {
    reply.fulfill(())
  }
}

/// Ends the process after one second, if it still runs.
///
/// A server that shuts down waits for its clients, which may have been suspended or cut off. Files that are
/// still open are left as after a crash.
/// - Parameter isNeeded: Called after the second. If it returns `true`, the caller must end the process itself.
package func leaveSoon(unless isNeeded: @escaping @Sendable () -> Bool = { false }) {
  DispatchQueue.global().asyncAfter(deadline: .now() + 1) { if !isNeeded() { _exit(0) } }
}

/// Ends the process after a time, so that the last messages can leave.
@concurrent package func leave(after time: Duration) async -> Never {
  try? await Task.sleep(for: time)
  _exit(0)
}
