import Glibc
import OrderedCollections

/// Measures the cost of runs: CPU time, memory, and bytes between processes.
///
/// The memory is that of the largest process of each role.
final class ProcessCosts {
  private struct Owner: Hashable {
    /// The name of the process's log, which stays the same if the process is replaced.
    var process: String
    var role: String
  }

  /// The state of all counters at some time.
  private struct Sample {
    /// The CPU time of each running process, in seconds.
    var seconds: OrderedDictionary<ClusterProcess, Double> = [:]
    /// The CPU time of all ended roles since their start, in seconds.
    var ended = 0.0
    /// All bytes on the loopback interface, including those of other programs and all headers.
    var bytes = 0
  }

  private let cluster: BenchCluster
  /// The CPU time by process, in seconds.
  private var cpuSecondsByProcess: OrderedDictionary<Owner, Double> = [:]
  /// The largest memory of a process by role, in KiB.
  private var peakKiBByRole: OrderedDictionary<String, Int> = [:]
  private var bytes = 0

  init(_ cluster: BenchCluster) { self.cluster = cluster }

  func during<R>(_ body: () async throws -> R) async rethrows -> R {
    let startSample = takeSample()
    let result = try await body()
    let endSample = takeSample()
    for (process, seconds) in endSample.seconds {
      let owner = Owner(process: process.name, role: process.role)
      cpuSecondsByProcess[owner, default: 0] += seconds - (startSample.seconds[process] ?? 0)
    }
    if endSample.ended > startSample.ended {
      let endedProcessSeconds = startSample.seconds.filter { endSample.seconds[$0.key] == nil }.values.reduce(
        0,
        +
      )
      cpuSecondsByProcess[Owner(process: "ended", role: "ended"), default: 0] +=
        endSample.ended - startSample.ended - endedProcessSeconds
    }
    bytes += endSample.bytes - startSample.bytes
    return result
  }

  /// Notes the largest memory of each process so far. For a killed process, this can't be read later.
  func noteMemory() {
    for process in cluster.processes {
      peakKiBByRole[process.role] = max(peakKiBByRole[process.role] ?? 0, process.memoryPeak)
    }
  }

  private func takeSample() -> Sample {
    noteMemory()
    var sample = Sample()
    for process in cluster.processes {
      let times = ProcessTimes(of: process.pid)
      sample.seconds[process] = times.ownSeconds
      // The tasks are children of the supervisors, which have waited for them.
      guard process.role == "supervisor" else { continue }
      sample.seconds[ClusterProcess(name: "tasks", role: "task", pid: 0), default: 0] += times.children
    }
    let client = ClusterProcess(name: "client", role: "client", pid: getpid())
    sample.seconds[client] = ProcessTimes(of: client.pid).ownSeconds
    sample.ended = ProcessTimes(of: cluster.starter).children
    sample.bytes = Self.loopbackBytes - cluster.relayedBytes()
    return sample
  }

  /// The CPU time of all processes, in seconds.
  var seconds: Double { cpuSecondsByProcess.values.reduce(0, +) }

  private static var loopbackBytes: Int {
    let lines = (readSmallFile("/proc/net/dev") ?? "").split(separator: "\n")
    let loopbackLine = lines.first { $0.contains(" lo:") }
    return loopbackLine?.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0
  }

  /// Reports all costs, in total and per task.
  func reportFigures(_ scenario: String, tasks: Int, _ report: @Sendable (Figure) -> Void) {
    reportFigures(scenario, tasks, of: "task", report)
  }

  /// Reports all costs, in total and per `noun`.
  func reportFigures(_ scenario: String, _ count: Int, of noun: String, _ report: @Sendable (Figure) -> Void)
  {
    var roles: OrderedDictionary<String, Double> = [:]
    for (owner, seconds) in cpuSecondsByProcess {
      report(Figure("\(scenario).cpu.\(owner.process)", seconds, "s"))
      roles[owner.role, default: 0] += seconds
    }
    for (role, seconds) in roles {
      report(Figure("\(scenario).cpu_per_\(noun).\(role)", seconds * 1e6 / Double(count), "us"))
    }
    report(Figure("\(scenario).cpu_per_\(noun)", self.seconds * 1e6 / Double(count), "us"))
    for (role, peak) in peakKiBByRole {
      report(Figure("\(scenario).memory.\(role)", Double(peak) / 1_024, "MiB"))
    }
    report(Figure("\(scenario).wire_per_\(noun)", Double(bytes) / Double(count), "B"))
  }
}
