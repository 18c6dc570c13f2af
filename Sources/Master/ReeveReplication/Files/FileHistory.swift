package import ReeveModel
import ReeveWire
import Synchronization

/// The results of tasks on disk.
///
/// Each task has a record of fixed length, at an offset that follows from its number. Details, such as error
/// messages, are in a second file. Both are split into segments, which are removed when their jobs are archived.
///
/// The history is written after the journal, and synced before the journal is trimmed. After a crash, the
/// replay therefore writes missing records again. If the disk is full, records stay in memory. The journal
/// isn't trimmed until they are written.
package final class FileHistory: Sendable {
  /// Returns archived results by ascending task. They include this task, if the archive has it.
  package typealias Fallback = @Sendable (TaskNumber, _ withFiles: Bool) throws -> [TaskEnd]

  private let state: Mutex<State>
  /// Locked after `state`, if both are needed.
  private let segments: Mutex<HistorySegments>

  fileprivate struct State {
    /// Records that couldn't be written yet.
    var pending: [TaskNumber: HistoryRecord] = [:]
    var fallback: Fallback?
    var nodes: [String] = []
    /// The rack of each node.
    var racks: [RackNumber] = []
    var rackNames: [String] = []
  }

  /// - Parameter directory: The leader's directory.
  /// - Throws: `JournalError` if the folder can't be created or read.
  package init(directory: String) throws {
    segments = Mutex(try HistorySegments(folder: directory + "/history"))
    state = Mutex(State())
  }

  /// Sets the source of the results that no segment has.
  package func setFallback(_ fallback: @escaping Fallback) { state.withLock { $0.fallback = fallback } }

  /// Adds the results in durable journal entries. With `isReplay`, existing records aren't written again.
  package func remember(_ entries: [JournalEntry], isReplay: Bool = false) {
    guard entries.contains(where: \.isForHistory) else { return }
    state.withLock { state in
      for entry in entries {
        switch entry {
        // Results without details are written without a check, because they take no additional space.
        case .ended(let taskEnds):
          let ends = Self.withoutLocality(taskEnds)
          write(isReplay ? ends.filter { $0.detail == nil || !hasStored($0) } : ends, &state)
        case .nodePlaced(let node, let rack): state.place(node, rack)
        case .rackGranted(let grant): state.name(grant.rack, grant.name)
        default: break
        }
      }
    }
  }

  /// Adds results that an earlier leader may not have written.
  package func complete(_ ends: [TaskEnd]) {
    guard !ends.isEmpty else { return }
    state.withLock { state in
      write(Self.withoutLocality(ends).filter { state.pending[$0.task] == nil && !hasStored($0) }, &state)
    }
  }

  /// The results that are only in memory, because the disk was full.
  package var unwritten: [TaskEnd] {
    state.withLock { $0.pending }.values.map(\.end).sorted { $0.task < $1.task }
  }

  /// Adds the names of all nodes and racks from a snapshot.
  package func remember(nodes: [(RegisteredNode, RackNumber)], racks: [(RackNumber, String)]) {
    state.withLock { state in
      for (rack, name) in racks { state.name(rack, name) }
      for (node, rack) in nodes { state.place(node, rack) }
    }
  }

  /// Makes all results durable.
  /// - Throws: `JournalError` if that fails.
  package func sync() throws {
    let folder = segments.withLock { $0.folder }
    try state.withLock { state in
      write(records: state.pending.values.sorted { $0.end.task < $1.end.task }, &state)
      guard state.pending.isEmpty else {
        throw JournalError(
          .diskFull,
          "can't write the results of \(state.pending.count) tasks to \(folder): the disk is full",
          hint: "free some space"
        )
      }
    }
    // No write may be under way when the marks are taken.
    let numbers = state.withLock { _ in segments.withLock { exchange(&$0.unsynced, with: []) } }
    do {
      for number in numbers {
        guard let segment = try segments.withLock({ try $0.forReading(number) }) else { continue }
        try segment.details.syncData()
        try segment.ends.syncData()
      }
      try Directory.sync(folder)
    } catch {
      segments.withLock { $0.unsynced.formUnion(numbers) }
      throw error
    }
  }

  /// Removes the segments before `next` that have none of the task numbers in `ranges`.
  ///
  /// Segments that were written since the previous call stay, because a job may have come back from the archive.
  package func removeSegments(keeping ranges: [Range<UInt64>], before next: TaskNumber) throws {
    var needed: Set<UInt64> = []
    for range in ranges where !range.isEmpty {
      needed.formUnion(
        HistorySegment.number(of: range.lowerBound)...HistorySegment.number(of: range.upperBound - 1)
      )
    }
    let end = HistorySegment.number(of: next.rawValue)
    try segments.withLock { try $0.remove { $0 < end && !needed.contains($0) } }
  }

  /// The last result of a task, with its details. `nil`: it has none, or it can't be read.
  package func result(of task: TaskNumber, withFiles: Bool = true) -> TaskEnd? {
    var end: TaskEnd?
    try? read([task], state.withLock { $0 }, withFiles: withFiles, needsDetail: { _ in true }) {
      end = $1.end
    }
    return end
  }

  /// Divides task numbers into ranges, and passes each with its last results to `body`. Tasks that never ran have none.
  package func readBatches(of tasks: Range<UInt64>, _ body: (Range<UInt64>, [TaskEnd]) throws -> Void) throws
  {
    try readBatches(of: tasks, state.withLock { $0 }, body)
  }

  /// Fills in how tasks ended. Records that are close together are read with one call.
  package func fill(_ views: inout [TaskView]) throws {
    let state = state.withLock { $0 }
    let indices = views.indices.filter { views[$0].needsOutcome }
    let hasDetails = indices.map {
      views[$0].details != nil || views[$0].placement.units[CustomResourceAmount.gpuName] != nil
    }
    try read(indices.map { views[$0].resultNumber }, state, withFiles: false, needsDetail: { hasDetails[$0] })
    { i, record in
      state.fill(&views[indices[i]], record.end, record.rack)
    }
  }

  /// Passes the results in all segments to `body` in batches, roughly the newest first.
  package func readAll(_ body: ([TaskEnd]) throws -> Void) throws {
    for number in try segments.withLock({ try $0.numbers() }).reversed() {
      let start = number * HistorySegment.tasks + 1
      for first in stride(from: start, to: start + HistorySegment.tasks, by: Int(Self.batchTasks)).reversed()
      {
        try readBatches(of: first..<first + Self.batchTasks, State()) { if !$1.isEmpty { try body($1) } }
      }
    }
  }

  /// The most records that one call reads or writes.
  private static let batchTasks: UInt64 = 2_048

  // MARK: Records

  /// Only jobs keep the locality. Without it, most results need no details on disk.
  private static func withoutLocality(_ ends: [TaskEnd]) -> [TaskEnd] {
    var ends = ends
    for i in ends.indices where ends[i].locality != nil { ends[i].locality = nil }
    return ends
  }

  private func write(_ ends: [TaskEnd], _ state: inout State) {
    let records = ends.map { HistoryRecord($0, rack: state.rack(of: $0.node)) }
    write(records: records, &state)
  }

  private func write(records: [HistoryRecord], _ state: inout State) {
    // Tasks often end in the order of their numbers, so neighbouring records are written with one call.
    Self.forEachRange(of: records.map(\.end.task), gapMax: 1) { number, range in
      do {
        try segments.withLock { try $0.forWriting(number) }.write(records[range])
        for i in range where !state.pending.isEmpty { state.pending[records[i].end.task] = nil }
      } catch {
        for record in records[range] { state.pending[record.end.task] = record }
      }
    }
  }

  /// Whether a segment has this result with its details, or a later one of the task.
  private func hasStored(_ end: TaskEnd) -> Bool {
    var isStored = false
    try? read([end.task], State(), needsDetail: { _ in end.detail != nil }) { _, record in
      isStored = record.end.attempt > end.attempt || record.end == end
    }
    return isStored
  }

  private func readBatches(
    of tasks: Range<UInt64>,
    _ state: State,
    _ body: (Range<UInt64>, [TaskEnd]) throws -> Void
  ) throws {
    var first = tasks.lowerBound
    var ends = [TaskEnd]()
    var bytes = 0
    try read(tasks.map { TaskNumber($0) }, state, needsDetail: { _ in true }) { _, record in
      if bytes >= wireBatchBytes {
        try body(first..<record.end.task.rawValue, ends)
        first = record.end.task.rawValue
        ends = []
        bytes = 0
      }
      ends.append(record.end)
      bytes += record.end.wireBytes
    }
    try body(first..<tasks.upperBound, ends)
  }

  /// Passes each result with its index in `tasks` to `body`. It comes from memory, a segment or the archive.
  private func read(
    _ tasks: [TaskNumber],
    _ state: State,
    withFiles: Bool = true,
    needsDetail: (Int) -> Bool,
    _ body: (Int, HistoryRecord) throws -> Void
  ) throws {
    var archived: [TaskEnd] = []
    // A few unneeded records cost less than another call.
    try Self.forEachRange(of: tasks, gapMax: 16) { number, range in
      let segment = try segments.withLock { try $0.forReading(number) }
      let start = HistoryRecord.offset(of: tasks[range.lowerBound])
      let count = HistoryRecord.offset(of: tasks[range.upperBound - 1]) + HistoryRecord.bytes - start
      let bytes = try segment?.records(bytes: count, at: start) ?? []
      for (i, task) in zip(range, tasks[range]) {
        if let record = state.pending[task] {
          try body(i, record)
        } else if var record = HistoryRecord(bytes, at: HistoryRecord.offset(of: task) - start, of: task) {
          if needsDetail(i) { record.end.detail = try segment?.detail(of: record, withFiles: withFiles) }
          try body(i, record)
        } else if let end = try state.archivedResult(of: task, withFiles: withFiles, block: &archived) {
          try body(i, HistoryRecord(end, rack: state.rack(of: end.node)))
        }
      }
    }
  }

  /// Splits the indices of tasks into ranges with ascending numbers in one segment.
  private static func forEachRange(
    of tasks: [TaskNumber],
    gapMax: UInt64,
    _ body: (_ segment: UInt64, Range<Int>) throws -> Void
  ) rethrows {
    var start = 0
    while start < tasks.count {
      let number = HistorySegment.number(of: tasks[start].rawValue)
      let last = min(tasks[start].rawValue + batchTasks, (number + 1) * HistorySegment.tasks)
      var end = start + 1
      while end < tasks.count, tasks[end] > tasks[end - 1],
        tasks[end].rawValue <= min(last, tasks[end - 1].rawValue + gapMax)
      {
        end += 1
      }
      try body(number, start..<end)
      start = end
    }
  }
}

extension FileHistory.State {
  /// `block` keeps the last answer of the fallback, because it mostly has the next task, too.
  fileprivate func archivedResult(of task: TaskNumber, withFiles: Bool, block: inout [TaskEnd]) throws
    -> TaskEnd?
  {
    guard let fallback else { return nil }
    if block.isEmpty || task < block[0].task || task > block[block.count - 1].task {
      block = try fallback(task, withFiles)
    }
    let index = block.partitioningIndex { $0.task >= task }
    return index < block.count && block[index].task == task ? block[index] : nil
  }

  fileprivate func fill(_ view: inout TaskView, _ end: TaskEnd, _ rack: RackNumber) {
    view.reason = end.reason
    view.status = end.status
    view.attempt = end.attempt
    view.attempts = Int(end.earlier) + 1
    view.started = end.started
    view.ended = end.ended
    view.usage = end.usage
    view.gpuUse = end.detail?.gpuUse
    if view.details != nil {
      view.details?.attempts = attempts(end, rack)
      view.details?.members = (end.detail?.members ?? []).enumerated().map { rank, member in
        let node = name(member.node)
        let rack = name(self.rack(of: member.node))
        return MemberView(
          member,
          attempt: end.attempt.advanced(by: rank),
          node: node,
          rack: rack,
          isOver: true
        )
      }
      var detail = end.withoutFiles.detail
      detail?.members = []
      detail?.pastAttempts = []
      detail?.image = nil
      detail?.gpuUse = nil
      detail?.inputDigest = 0
      view.details?.end = detail == TaskEnd.Detail() ? nil : detail
    }
    view.node = name(end.node)
    view.rack = name(rack)
  }

  /// All attempts of a task. The last one contains the result.
  private func attempts(_ end: TaskEnd, _ rack: RackNumber) -> [AttemptView] {
    let last = PastAttempt(end, on: rack)
    return ((end.detail?.pastAttempts ?? []) + [last]).map {
      AttemptView($0, node: name($0.node), rack: name($0.rack))
    }
  }

  private func name(_ node: NodeNumber) -> String {
    nodes.indices.contains(node.index - 1) ? nodes[node.index - 1] : ""
  }

  private func name(_ rack: RackNumber) -> String {
    rackNames.indices.contains(rack.index - 1) ? rackNames[rack.index - 1] : ""
  }

  fileprivate func rack(of node: NodeNumber) -> RackNumber {
    node.index >= 1 && node.index <= racks.count ? racks[node.index - 1] : RackNumber(0)
  }

  fileprivate mutating func place(_ node: RegisteredNode, _ rack: RackNumber) {
    while nodes.count < node.number.index {
      nodes.append("")
      racks.append(RackNumber(0))
    }
    nodes[node.number.index - 1] = node.name
    racks[node.number.index - 1] = rack
  }

  fileprivate mutating func name(_ rack: RackNumber, _ name: String) {
    while rackNames.count < rack.index { rackNames.append("") }
    rackNames[rack.index - 1] = name
  }
}

extension JournalEntry {
  fileprivate var isForHistory: Bool {
    switch self {
    case .ended, .nodePlaced, .rackGranted: true
    default: false
    }
  }
}
