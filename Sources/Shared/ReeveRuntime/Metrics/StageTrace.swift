import Glibc
package import ReeveModel

/// Records when a single task passes each stage, in a file that all processes of a benchmark share.
package struct StageTrace: Sendable {
  /// The stages of a task, in their order. Each includes the message that leads to it.
  package enum Stage: Int, CaseIterable, Sendable {
    case start, request, master, journal, rack, agent, supervisor, process
    case agentBack, rackBack, masterBack, journalBack, response
  }

  package enum Counter: Int, CaseIterable, Sendable { case messages, syncs }

  /// The variable with the path of the file.
  package static let variable = "REEVE_STAGE_TRACE"
  /// `nil`: this process isn't part of such a benchmark.
  package static let shared = getenv(variable).flatMap { StageTrace(path: String(cString: $0)) }

  private static let slotCount = Counter.allCases.count + Stage.allCases.count
  /// The counters, and then the end of each stage. There is no lock, because the stages follow each other.
  private nonisolated(unsafe) let slots: UnsafeMutablePointer<Int64>

  /// Maps the file until the process ends. `nil`: it can't be opened.
  package init?(path: String) {
    let file = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
    let bytes = Self.slotCount * 8
    guard file >= 0 else { return nil }
    defer { close(file) }
    guard posix_fallocate(file, 0, bytes) == 0,
      let start = mmap(nil, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0), start != MAP_FAILED
    else { return nil }
    slots = start.bindMemory(to: Int64.self, capacity: Self.slotCount)
  }

  /// Forgets the last task, and begins the first stage of the next one.
  package func begin() {
    for stage in Stage.allCases { slot(stage).pointee = 0 }
    slot(.start).pointee = WallTime.machine.microseconds
  }

  /// Ends a stage, if the task is in it.
  package func end(_ stage: Stage, at time: WallTime = .machine) {
    let slot = slot(stage)
    if slot[0] == 0, slot[-1] != 0 { slot[0] = time.microseconds }
  }

  /// `nil`: the stage hasn't ended.
  package func duration(of stage: Stage) -> TimeSpan? {
    let slot = slot(stage)
    return stage == .start || slot[0] == 0 ? nil : .microseconds(slot[0] - slot[-1])
  }

  package func add(_ counter: Counter) { slots[counter.rawValue] += 1 }
  package subscript(counter: Counter) -> Int { Int(slots[counter.rawValue]) }

  private func slot(_ stage: Stage) -> UnsafeMutablePointer<Int64> {
    slots + Counter.allCases.count + stage.rawValue
  }
}
