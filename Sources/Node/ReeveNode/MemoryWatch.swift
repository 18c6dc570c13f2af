import Glibc

/// A running task on a host whose kernel can't limit its memory.
package struct WatchedTask: Equatable, Sendable {
  package var attempt: UInt64
  /// The first process, which leads the session of all others.
  package var pid: Int32
  /// The processes of `reeve exec`, which lead their own sessions.
  package var guests: [Int32] = []
  /// The memory that the task has requested, in bytes. `nil`: it has no limit of its own.
  package var limit: Int64?
  /// The memory that its processes use, in bytes.
  package var used: Int64

  package init(attempt: UInt64, pid: Int32, limit: Int64?, used: Int64 = 0) {
    self.attempt = attempt
    self.pid = pid
    self.limit = limit
    self.used = used
  }
}

/// Finds the tasks that must end for lack of memory, on hosts where no control groups can be made.
package struct MemoryWatch: Sendable {
  private let root: String
  /// The memory for all tasks together, in bytes.
  private let totalLimitBytes: Int64

  /// Control groups have no lower limit, either, because programs need some memory to start.
  private static let limitMin: Int64 = 8 << 20
  /// The bound is for cycles, which reused IDs can cause.
  private static let sessionDepthMax = 4

  /// - Parameters:
  ///   - offered: the memory that the node offers, in bytes.
  ///   - root: the directory that contains `proc`.
  package init(offered: Int64, root: String = "") {
    self.root = root
    totalLimitBytes = NodeMemoryLimit.bytes(offered)
  }

  /// Measures tasks, and selects those that must end.
  ///
  /// Files in memory don't count, because the kernel frees them when it needs to.
  /// - Returns: commands with the reasons that the supervisor itself uses.
  package func excess(of tasks: [WatchedTask]) -> [SupervisorKill] {
    guard !tasks.isEmpty else { return [] }
    // The first sum counts shared memory once for each process. The exact one takes much longer.
    guard !Self.selection(from: measured(tasks, exactly: false), total: totalLimitBytes).isEmpty else {
      return []
    }
    return Self.selection(from: measured(tasks, exactly: true), total: totalLimitBytes)
  }

  /// Selects tasks that use more than their own limit. If the others still use more than `total`, it also
  /// selects the largest of those without a limit, and then the largest of all.
  package static func selection(from tasks: [WatchedTask], total: Int64) -> [SupervisorKill] {
    func isOver(_ task: WatchedTask) -> Bool { task.limit.map { task.used > max($0, limitMin) } ?? false }
    var kills = tasks.filter(isOver).map { kill($0, ProcessEnd.outOfMemory) }
    let remainingTasks = tasks.filter { !isOver($0) }
    var usedBytes = remainingTasks.reduce(0) { $0 + $1.used }
    let sortedTasks = remainingTasks.sorted { a, b in
      (a.limit == nil) == (b.limit == nil) ? a.used > b.used : a.limit == nil
    }
    for task in sortedTasks {
      guard usedBytes > total else { break }
      kills.append(kill(task, ProcessEnd.machineFull))
      usedBytes -= task.used
    }
    return kills
  }

  private static func kill(_ task: WatchedTask, _ reason: UInt8) -> SupervisorKill {
    SupervisorKill(attempt: task.attempt, reason: reason, grace: .zero)
  }

  // MARK: Measuring

  private func measured(_ tasks: [WatchedTask], exactly: Bool) -> [WatchedTask] {
    var tasks = tasks
    var indices = Dictionary(tasks.indices.map { (tasks[$0].pid, $0) }) { first, _ in first }
    for i in tasks.indices { for guest in tasks[i].guests where indices[guest] == nil { indices[guest] = i } }
    for name in (try? Files.list("\(root)/proc")) ?? [] {
      guard let pid = Int32(name), let i = taskIndex(of: pid, bySession: indices) else { continue }
      tasks[i].used += (exactly ? proportionalBytes(of: pid) : nil) ?? resident(of: pid)
    }
    return tasks
  }

  /// Follows the parents of session leaders, because a terminal has a session of its own.
  private func taskIndex(of pid: Int32, bySession indices: [Int32: Int]) -> Int? {
    var member = pid
    for _ in 0..<Self.sessionDepthMax {
      guard let session = ProcessStatus(of: member, root: root)?.session else { break }
      if let index = indices[session] { return index }
      guard session > 1, let parent = ProcessStatus(of: session, root: root)?.parent, parent > 1 else {
        break
      }
      member = parent
    }
    return nil
  }

  private func resident(of pid: Int32) -> Int64 {
    let text = Files.text("\(root)/proc/\(pid)/status") ?? ""
    return (Self.bytes("RssAnon:", in: text) ?? 0) + (Self.bytes("RssShmem:", in: text) ?? 0)
  }

  /// The memory of a process, with its shares of the memory that several processes use. `nil`: the kernel
  /// doesn't say.
  private func proportionalBytes(of pid: Int32) -> Int64? {
    let text = Files.text("\(root)/proc/\(pid)/smaps_rollup") ?? ""
    return Self.bytes("Pss_Anon:", in: text).map { $0 + (Self.bytes("Pss_Shmem:", in: text) ?? 0) }
  }

  /// Parses a line such as `RssAnon:     1234 kB`.
  private static func bytes(_ name: String, in text: String) -> Int64? {
    let line = text.split(separator: "\n").first { $0.hasPrefix(name) }
    let number = line?.dropFirst(name.count).split(whereSeparator: \.isWhitespace).first
    return number.flatMap { Int64($0) }.map { $0 << 10 }
  }
}
