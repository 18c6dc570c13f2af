import ReeveCore
import ReeveModel

/// The master's journal and its last two snapshots.
///
/// Entries become durable in groups. A crash loses entries that aren't durable.
struct Disk: Sendable {
  struct Snapshot: Sendable {
    var position: Int
    var state: ClusterState
  }

  private(set) var durable: [JournalEntry] = []
  private(set) var snapshots: [Snapshot] = []
  /// The group that is being written.
  private(set) var inFlight: [JournalEntry] = []
  private var waiting: [JournalEntry] = []

  /// The position after the last entry.
  var end: Int { durable.count + inFlight.count + waiting.count }
  var isIdle: Bool { inFlight.isEmpty && waiting.isEmpty }

  mutating func append(_ entry: JournalEntry) { waiting.append(entry) }

  /// - Returns: whether there is a group to sync.
  mutating func beginSync() -> Bool {
    guard inFlight.isEmpty, !waiting.isEmpty else { return false }
    swap(&inFlight, &waiting)
    return true
  }

  /// - Returns: the entries that have become durable.
  mutating func finishSync() -> [JournalEntry] {
    let group = inFlight
    durable += group
    inFlight.removeAll()
    return group
  }

  /// - Returns: the entries of the current group that were written. They are any number of its first entries.
  mutating func crash(keeping share: Double) -> [JournalEntry] {
    let cut = Int(Double(inFlight.count + 1) * share)
    // The real journal writes a command and its receipt in one frame.
    let tornCommand = inFlight.commandRanges.last { $0.contains(cut) }
    let survivingWrites = Array(inFlight.prefix(max(0, tornCommand?.lowerBound ?? cut)))
    durable += survivingWrites
    inFlight.removeAll()
    waiting.removeAll()
    return survivingWrites
  }

  /// Takes a snapshot of the durable entries, based on the last snapshot.
  mutating func takeSnapshot() {
    var next = snapshots.last ?? Snapshot(position: 0, state: ClusterState())
    for entry in durable[next.position...] { next.state.apply(entry) }
    next.position = durable.count
    storeSnapshot(next)
  }

  /// Gives up the entries from an index on, as a repair does.
  /// - Returns: the remaining state.
  mutating func cut(at index: Int) -> ClusterState {
    durable.removeSubrange(index...)
    snapshots.removeAll { $0.position > index }
    takeSnapshot()
    snapshots.removeFirst(snapshots.count - 1)
    return snapshots[0].state
  }

  /// Keeps a snapshot and its predecessor.
  mutating func storeSnapshot(_ snapshot: Snapshot) {
    if let last = snapshots.last, last.position == snapshot.position { snapshots.removeLast() }
    snapshots.append(snapshot)
    if snapshots.count > 2 { snapshots.removeFirst() }
  }

  /// The snapshot and the later entries that a new master reads. If the newest snapshot is damaged, it uses
  /// the older one.
  func recover(newestIsDamaged: Bool) -> (snapshot: Snapshot, after: ArraySlice<JournalEntry>) {
    let intactSnapshot = newestIsDamaged ? snapshots.first : snapshots.last
    let snapshot = intactSnapshot ?? Snapshot(position: 0, state: ClusterState())
    return (snapshot, durable[min(snapshot.position, durable.count)...])
  }
}
