import Glibc
package import ReeveModel
import Synchronization

/// The results of all tasks on disk.
///
/// Each task has a record of fixed length, at an offset that follows from its number. Details, such as error
/// messages, are in a second file.
///
/// The history is written after the journal, and synced before the journal is trimmed. After a crash, the
/// replay therefore writes missing records again. If the disk is full, records stay in memory. The journal
/// isn't trimmed until they are written.
package final class FileHistory: Sendable {
  private let state: Mutex<State>
  private let ends: Descriptor
  private let details: Descriptor

  fileprivate struct State {
    /// Records that couldn't be written yet.
    var pending: [TaskNumber: PendingEnd] = [:]
    /// The offset for the next details. It is never 0, because 0 means that there are none.
    var detailsEnd: Int
    var nodes: [String]
    /// The rack of each node.
    var racks: [RackNumber]
    var rackNames: [String]
  }

  fileprivate struct PendingEnd {
    var end: TaskEnd
    var rack: RackNumber
  }

  /// - Parameter directory: The leader's directory.
  /// - Throws: `JournalError` if the files can't be opened.
  package init(directory: String) throws {
    let folder = directory + "/history"
    if mkdir(folder, 0o700) != 0, errno != EEXIST { throw JournalError.system(errno, "make", folder) }
    ends = try Descriptor(opening: folder + "/ends", flags: O_RDWR | O_CREAT)
    details = try Descriptor(opening: folder + "/details", flags: O_RDWR | O_CREAT)
    state = Mutex(
      State(detailsEnd: max(8, try details.size()), nodes: [], racks: [], rackNames: [])
    )
  }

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
    try state.withLock { state in
      if !state.pending.isEmpty {
        let pending = state.pending
        state.pending = [:]
        for (_, row) in pending.sorted(by: { $0.key < $1.key }) { write(row.end, row.rack, &state) }
        guard state.pending.isEmpty else {
          throw JournalError(
            .diskFull,
            "can't write the results of \(state.pending.count) tasks to \(ends.path): the disk is full",
            hint: "free some space"
          )
        }
      }
    }
    try details.syncData()
    try ends.syncData()
  }

  /// Fills in how tasks ended. Records that are close together are read with one call.
  package func fill(_ views: inout [TaskView]) throws {
    var run: [Int] = []
    for i in views.indices where views[i].needsOutcome {
      if let first = run.first, let last = run.last,
        !Self.isNear(views[i].number, first: views[first].number, last: views[last].number)
      {
        try fill(run, of: &views)
        run.removeAll(keepingCapacity: true)
      }
      run.append(i)
    }
    try fill(run, of: &views)
  }

  /// Whether to read a record together with the previous ones. A few unneeded records cost less than another
  /// call.
  private static func isNear(_ task: TaskNumber, first: TaskNumber, last: TaskNumber) -> Bool {
    task > last && task.rawValue - last.rawValue <= 16 && task.rawValue - first.rawValue < 1_000
  }

  private func fill(_ run: [Int], of views: inout [TaskView]) throws {
    guard let first = run.first, let last = run.last else { return }
    let start = HistoryRecord.offset(of: views[first].number)
    let state = state.withLock { $0 }
    let bytes = try ends.read(
      HistoryRecord.offset(of: views[last].number) + HistoryRecord.bytes - start,
      at: start
    )
    for i in run {
      let task = views[i].number
      if let pending = state.pending[task] {
        state.fill(&views[i], pending.end, pending.rack)
      } else if let record = HistoryRecord(bytes, at: HistoryRecord.offset(of: task) - start, of: task) {
        var end = record.end
        if views[i].details != nil, record.detail > 0 {
          end.detail = try detail(of: task, at: Int(record.detail))
        }
        state.fill(&views[i], end, record.rack)
      }
    }
  }

  // MARK: Records

  /// Only jobs keep the locality. Without it, most results need no details on disk.
  private static func withoutLocality(_ ends: [TaskEnd]) -> [TaskEnd] {
    var ends = ends
    for i in ends.indices where ends[i].locality != nil { ends[i].locality = nil }
    return ends
  }

  private func write(_ ends: [TaskEnd], _ state: inout State) {
    var start = 0
    // Tasks often end in the order of their numbers, so neighbouring records are written with one call.
    while start < ends.count {
      var end = start + 1
      while end < ends.count, ends[end].task.rawValue == ends[end - 1].task.rawValue + 1 { end += 1 }
      write(ends[start..<end], &state)
      start = end
    }
  }

  private func write(_ run: ArraySlice<TaskEnd>, _ state: inout State) {
    guard let first = run.first, run.count > 1, state.pending.isEmpty else {
      for end in run { write(end, state.rack(of: end.node), &state) }
      return
    }
    do {
      var bytes: [UInt8] = []
      bytes.reserveCapacity(run.count * HistoryRecord.bytes)
      for end in run { bytes += try record(of: end, state.rack(of: end.node), &state).encoded }
      try ends.write(bytes[...], at: HistoryRecord.offset(of: first.task))
    } catch {
      for end in run { state.pending[end.task] = PendingEnd(end: end, rack: state.rack(of: end.node)) }
    }
  }

  private func write(_ end: TaskEnd, _ rack: RackNumber, _ state: inout State) {
    do {
      let record = try record(of: end, rack, &state)
      try ends.write(record.encoded[...], at: HistoryRecord.offset(of: end.task))
      state.pending[end.task] = nil
    } catch {
      state.pending[end.task] = PendingEnd(end: end, rack: rack)
    }
  }

  private func record(of end: TaskEnd, _ rack: RackNumber, _ state: inout State) throws
    -> HistoryRecord
  {
    var record = HistoryRecord(end, rack: rack)
    if let detail = end.detail {
      let bytes = HistoryDetail.encode(detail, of: end.task)
      try details.write(bytes[...], at: state.detailsEnd)
      record.detail = UInt64(state.detailsEnd)
      state.detailsEnd += bytes.count
    }
    return record
  }

  /// Whether the history has this result with its details, or a later one of the task.
  private func hasStored(_ end: TaskEnd) -> Bool {
    guard let (storedEnd, _) = try? readFiles(end.task, withDetail: end.detail != nil) else { return false }
    return storedEnd.attempt > end.attempt || storedEnd == end
  }

  private func readFiles(_ task: TaskNumber, withDetail: Bool) throws -> (TaskEnd, RackNumber)? {
    let bytes = try ends.read(HistoryRecord.bytes, at: HistoryRecord.offset(of: task))
    guard let record = HistoryRecord(bytes, at: 0, of: task) else { return nil }
    var end = record.end
    if withDetail, record.detail > 0 { end.detail = try detail(of: task, at: Int(record.detail)) }
    return (end, record.rack)
  }

  private func detail(of task: TaskNumber, at offset: Int) throws -> TaskEnd.Detail? {
    guard let count = HistoryDetail.length(try details.read(HistoryDetail.headBytes, at: offset), of: task)
    else {
      return nil
    }
    return HistoryDetail.decode(try details.read(count, at: offset))
  }
}

extension FileHistory.State {
  fileprivate func fill(_ view: inout TaskView, _ end: TaskEnd, _ rack: RackNumber) {
    view.reason = end.reason
    view.status = end.status
    view.attempt = end.attempt
    view.attempts = Int(end.earlier) + 1
    view.started = end.started
    view.ended = end.ended
    view.usage = end.usage
    if view.details != nil {
      view.details?.attempts = attempts(end, rack)
      var detail = end.detail
      detail?.pastAttempts = []
      detail?.image = nil
      view.details?.end = detail == TaskEnd.Detail() ? nil : detail
    }
    (view.node, view.rack) = (name(end.node), name(rack))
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
