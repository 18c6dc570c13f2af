import ReeveCore
package import ReeveJobFile
package import ReeveModel

/// The machine of a log as nodes in racks. A job runs in parts, each of them on one node.
package struct NodeRooms: Sendable {
  /// The resources of each node. All nodes are equal.
  package let node: Resources
  package let count: Int
  private var racks: [CapacityIndex]
  private var parts: [TaskNumber: [RoomPart]] = [:]

  private struct RoomPart: Sendable {
    var rack: Int
    var node: Int
    var resources: Resources
  }

  package init(_ count: Int, of node: Resources, racks: Int) {
    (self.count, self.node) = (count, node)
    self.racks = Array(repeating: CapacityIndex(), count: racks)
    for i in 0..<count {
      var room = NodeCapacity(number: NodeNumber(UInt32(i) + 1), total: node)
      room.isOpen = true
      self.racks[i % racks].append(room)
    }
  }

  /// The resources that a job takes per core. Memory counts only if the nodes have any.
  func process(of job: JobTrace.LoggedJob) -> Resources {
    Resources(cpuMillis: 1_000, memory: node.memory > 0 ? job.memoryPerCore : 0)
  }

  /// The number of processes of a job that fit on an empty node.
  func most(of job: JobTrace.LoggedJob) -> Int { process(of: job).count(in: node) }

  /// Places all processes of a job, with as many on each node as possible.
  /// - Returns: `false` if they don't fit. No process is placed then.
  mutating func place(_ job: JobTrace.LoggedJob, as task: TaskNumber) -> Bool {
    let (process, most) = (process(of: job), most(of: job))
    var (placed, left): ([RoomPart], Int) = ([], job.cores)
    while left > 0 {
      guard most > 0, let part = hold(process * min(left, most)) else {
        for part in placed { racks[part.rack].release(part.resources, on: part.node) }
        return false
      }
      placed.append(part)
      left -= most
    }
    parts[task] = placed
    return true
  }

  mutating func release(_ task: TaskNumber) {
    for part in parts.removeValue(forKey: task) ?? [] {
      racks[part.rack].release(part.resources, on: part.node)
    }
  }

  /// Takes resources in the same way as a cluster.
  ///
  /// The rack with the most free cores comes first. On it, the node with the least left over is chosen.
  private mutating func hold(_ resources: Resources) -> RoomPart? {
    let free = racks.map { $0.reduce(0) { $0 + $1.free.cpuMillis } }
    for rack in racks.indices.sorted(by: { (-free[$0], $0) < (-free[$1], $1) }) {
      guard let node = racks[rack].bestNode(for: resources, by: .pack) else { continue }
      racks[rack].hold(resources, on: node)
      return RoomPart(rack: rack, node: node, resources: resources)
    }
    return nil
  }
}

extension JobTrace {
  /// Omits jobs that are larger than the machine or than all of its nodes.
  package mutating func fit(cores: Int, nodes: NodeRooms? = nil) {
    let count = jobs.count
    jobs.removeAll { job in
      job.cores > cores || nodes.map { job.cores > $0.most(of: job) * $0.count } ?? false
    }
    dropped[.tooLarge] = count - jobs.count
  }
}
