import Foundation
import OrderedCollections

/// Counts the system calls and wake-ups of the current threads of a cluster and of this process.
final class KernelCounts {
  private struct CountedThread {
    let role: String
    let directory: String
    let earlierWakeUps: Int
    /// The descriptor of its counter of system calls. Negative: this user may not count them.
    let counter: Int32
  }

  private var threads: [CountedThread] = []

  init(_ cluster: BenchCluster) {
    let tracepoint = readSmallFile("/sys/kernel/tracing/events/raw_syscalls/sys_enter/id")
      .flatMap { UInt64($0.filter(\.isNumber)) }
    for process in [ClusterProcess(name: "client", role: "client", pid: getpid())] + cluster.processes {
      let names = try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(process.pid)/task")
      for id in (names ?? []).compactMap({ pid_t($0) }) {
        let directory = "/proc/\(process.pid)/task/\(id)"
        let counter = tracepoint.map { Self.openCounter(of: $0, in: id) } ?? -1
        threads.append(
          CountedThread(
            role: process.role,
            directory: directory,
            earlierWakeUps: Self.wakeUps(directory),
            counter: counter
          )
        )
      }
    }
  }

  deinit { for thread in threads where thread.counter >= 0 { close(thread.counter) } }

  /// Calls perf_event_open(2) for a tracepoint. glibc has no wrapper, and Swift doesn't import `syscall`.
  private static func openCounter(of tracepoint: UInt64, in thread: pid_t) -> Int32 {
    typealias Call = @convention(c) (Int, UnsafePointer<UInt64>, Int, Int, Int, Int) -> Int
    #if arch(x86_64)
      let number = 298
    #else
      let number = 241
    #endif
    guard let symbol = dlsym(nil, "syscall") else { return -1 }
    let tracepointType: UInt64 = 2
    let closeOnExec: Int = 8
    let attributes = [tracepointType, tracepoint, 0, 0, 0, 0, 0, 0]
    return Int32(unsafeBitCast(symbol, to: Call.self)(number, attributes, Int(thread), -1, -1, closeOnExec))
  }

  /// 0: the thread has ended.
  private static func wakeUps(_ directory: String) -> Int {
    let lines = (readSmallFile(directory + "/status") ?? "").split(separator: "\n")
    return lines.first { $0.hasPrefix("voluntary_ctxt_switches") }.flatMap { Int($0.filter(\.isNumber)) } ?? 0
  }

  /// Reports the counts since the start, per task and role.
  func reportFigures(_ scenario: String, tasks: Int, _ report: @Sendable (Figure) -> Void) {
    var totals: OrderedDictionary<String, Int> = [:]
    for thread in threads {
      var calls = 0
      if read(thread.counter, &calls, 8) == 8 { totals["system_calls.\(thread.role)", default: 0] += calls }
    }
    for thread in threads {
      totals["wake_ups.\(thread.role)", default: 0] += max(
        0,
        Self.wakeUps(thread.directory) - thread.earlierWakeUps
      )
    }
    for (name, total) in totals {
      report(Figure("\(scenario).\(name)", Double(total) / Double(tasks), "1/task"))
    }
  }
}
