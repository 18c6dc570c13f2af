import FoundationEssentials
import ReeveCore
import ReeveJobFile
import ReeveModel

/// Nodes, and tasks that were recorded on them.
struct TaskMix: Sendable {
  /// The name in figures.
  var name: String
  /// The resources of the nodes in each rack.
  var racks: [[Resources]]
  var tasks: [MixTask]

  struct MixTask: Sendable {
    var need: Resources
    /// The run time. Zero: unknown.
    var time: TimeSpan
  }

  /// The same mix with all nodes in a single rack.
  func ofOneRack(named name: String) -> TaskMix {
    TaskMix(name: name, racks: [Array(racks.joined())], tasks: tasks)
  }

  func named(_ name: String) -> TaskMix { TaskMix(name: name, racks: racks, tasks: tasks) }

  /// The inverse of the mean request for each resource. These are the usual weights in the literature.
  var weights: Shares {
    let sum = tasks.reduce(Resources.zero) { $0 + $1.need }
    let count = Int64(max(1, tasks.count))
    return Shares(
      inverseOf: Resources(
        cpuMillis: sum.cpuMillis / count,
        memory: sum.memory / count,
        disk: sum.disk / count
      )
    )
  }
}

extension CapacityIndex {
  /// Creates an index of empty nodes.
  init(open nodes: [Resources]) {
    self.init()
    for (i, node) in nodes.enumerated() {
      var room = NodeCapacity(number: NodeNumber(UInt32(i) + 1), total: node)
      room.isOpen = true
      append(room)
    }
  }
}

// Recorded mixes.
extension TaskMix {
  /// The pods of a production cluster with GPUs, and its nodes in mixed racks.
  ///
  /// The GPUs of a node are counted together, in thousandths. They replace the disk.
  static func pods(in folder: String) throws -> TaskMix {
    let nodes = try TraceTable("\(folder)/inventory/nodes-1000.csv")
    var racks: [String: [Resources]] = [:]
    for line in nodes.lines {
      let node = Resources(
        cpuMillis: try nodes.whole("cpu_milli", line),
        memory: try nodes.whole("memory_mib", line) << 20,
        disk: try nodes.whole("gpu", line) * 1_000
      )
      racks[try nodes.text("rack_mixed", line), default: []].append(node)
    }
    let pods = try TraceTable("\(folder)/traces/openb_pod_list_gpuspec33.csv")
    let tasks = try pods.lines.map { line in
      let gpus = try pods.whole("num_gpu", line)
      let need = Resources(
        cpuMillis: try pods.whole("cpu_milli", line),
        memory: try pods.whole("memory_mib", line) << 20,
        disk: gpus == 1 ? try pods.whole("gpu_milli", line) : gpus * 1_000
      )
      let started = try pods.text("scheduled_time", line)
      let time =
        started.isEmpty
        ? 0 : try pods.whole("deletion_time", line) - pods.whole("scheduled_time", line)
      return MixTask(need: need, time: .seconds(max(0, time)))
    }
    let names = racks.keys.sorted()
    return TaskMix(name: "pods", racks: names.compactMap { racks[$0] }, tasks: tasks)
  }

  /// The jobs of a machine with 1,024 nodes of 8 cores and 12 GiB, split into parts that fit on a node.
  ///
  /// These jobs requested memory, too.
  static func jobs(in folder: String) throws -> TaskMix {
    let node = Resources(cpuMillis: 8_000, memory: 12 << 30)
    let log = try JobTrace(
      swf: try unzipped([UInt8](try read("\(folder)/traces/RICC-2010-2-first40k.swf.gz")))
    )
    let tasks = log.jobs.flatMap { job -> [MixTask] in
      let one = Resources(cpuMillis: 1_000, memory: job.memoryPerCore)
      let most = one.count(in: node)
      guard most > 0 else { return [] }
      // A few jobs have most of the cores. Each job is limited to a few parts, so that the mix stays varied.
      return stride(from: 0, to: min(job.cores, 4 * most), by: most).map {
        MixTask(need: one * min(most, job.cores - $0), time: job.run)
      }
    }
    let racks = (0..<26).map { Array(repeating: node, count: $0 < 10 ? 40 : 39) }
    return TaskMix(name: "jobs", racks: racks, tasks: tasks)
  }
}

private func read(_ path: String) throws -> Data {
  guard let data = FileManager.default.contents(atPath: path) else {
    throw Refusal(.notFound, field: "traces", "can't read \(path.quoted)")
  }
  return data
}

/// A table of comma-separated values with a header line. No value is quoted.
private struct TraceTable {
  private(set) var lines: [[Substring]]
  private let names: [Substring]
  private let path: String

  init(_ path: String) throws {
    self.path = path
    lines = String(decoding: try read(path), as: UTF8.self).split(separator: "\n").map {
      $0.split(separator: ",", omittingEmptySubsequences: false)
    }
    names = lines.isEmpty ? [] : lines.removeFirst()
  }

  func text(_ name: String, _ line: [Substring]) throws -> String {
    guard let column = names.firstIndex(where: { $0 == name }), column < line.count else {
      throw Refusal(.syntax, field: name, "\(path.quoted) has a line without the column \(name)")
    }
    return String(line[column])
  }

  func whole(_ name: String, _ line: [Substring]) throws -> Int64 {
    let text = try text(name, line)
    guard let value = Int64(text) else {
      throw Refusal(.syntax, field: name, "\(path.quoted): invalid whole number \(text.quoted)")
    }
    return value
  }
}
