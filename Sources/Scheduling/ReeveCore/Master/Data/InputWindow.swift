import HeapModule
import ReeveModel

/// The reason why some nodes are better for a task than others. At most one of the lists has elements.
struct Affinity: Hashable, Sendable {
  /// The inputs or the image.
  var names: [DataName] = []
  var preferences: [AttributeConstraint] = []

  var isPreference: Bool { !preferences.isEmpty }
}

/// The first tasks of a lane, with the nodes that have their inputs. A preferred node counts as having all.
///
/// Tasks that have left the queue in another way stay here until they are chosen, or the window is rebuilt.
struct InputWindow: Sendable {
  /// Tasks with the same affinity.
  struct InputGroup: Sendable {
    let affinity: Affinity
    let askedAt: Instant
    /// The part of the group in the size of the window.
    fileprivate var size: Int
    /// The tasks. Some may have left.
    fileprivate var tasks = Heap<ReadyTaskRange>()
    fileprivate(set) var count = 0
    /// Suitable nodes with some of the inputs, as indices in `OfferedNodes`.
    fileprivate(set) var holders: [(node: Int, bytes: Int64)] = []
    fileprivate(set) var mostBytes: Int64 = 0

    /// The nodes with most of the inputs.
    var nearNodes: [Int] { holders.compactMap { isNear($0.bytes) ? $0.node : nil } }

    fileprivate func isNear(_ bytes: Int64) -> Bool { NearNodes.isNear(bytes, mostBytes: mostBytes) }
  }

  private struct HeldGroup: Comparable, Sendable {
    var position: QueuePosition
    var id: UInt64
    var bytes: Int64

    static func < (a: HeldGroup, b: HeldGroup) -> Bool { a.position < b.position }
  }

  let shape: ShapeNumber
  /// By the ID of their query.
  private(set) var groups: [UInt64: InputGroup] = [:]
  private(set) var groupOf: [TaskNumber: UInt64] = [:]
  private var groupByAffinity: [Affinity: UInt64] = [:]
  /// The groups of which each node has inputs. Some may be gone.
  private var groupsByNode: [Int: Heap<HeldGroup>] = [:]
  /// The keys of `groupsByNode`.
  private(set) var holderNodes = NodeBitset()
  /// Number of tasks and names, as a measure of the memory.
  private(set) var size = 0
  /// The `profileVersion` for which preferred nodes were found. `nil`: no task has had preferences.
  private(set) var profileVersion: UInt64?

  /// Since when the lane has left nodes idle, because they have none of its inputs.
  var idleSince: Instant?
  var wasLastStartNear = false
  /// The job and chain at the front of the lane, and when other jobs or chains began to pass it.
  var passed: (order: UInt64, since: Instant)?

  /// About the memory of one name.
  private static let nameBytes = 128

  init(shape: ShapeNumber) { self.shape = shape }

  func group(of task: TaskNumber) -> InputGroup? { groupOf[task].flatMap { groups[$0] } }

  /// Adds a task. `id` becomes the ID of its group if no other task has this affinity.
  /// - Returns: whether the group is new.
  mutating func add(_ task: ReadyTaskRange, with affinity: Affinity, as id: UInt64, at now: Instant) -> Bool {
    remove(task.first)
    let group = groupByAffinity[affinity] ?? id
    if group == id {
      let count = affinity.names.count + affinity.preferences.wireBytesMax / Self.nameBytes
      groups[id] = InputGroup(affinity: affinity, askedAt: now, size: count)
      groupByAffinity[affinity] = id
      size += count
    }
    groups[group]?.tasks.insert(task)
    groups[group]?.count += 1
    groupOf[task.first] = group
    size += 1
    return group == id
  }

  mutating func remove(_ task: TaskNumber) {
    guard let id = groupOf.removeValue(forKey: task) else { return }
    size -= 1
    groups[id]?.count -= 1
    if groups[id]?.count == 0, let group = groups.removeValue(forKey: id) {
      groupByAffinity[group.affinity] = nil
      size -= group.size
      for holder in group.holders { _ = firstTask(near: holder.node) }
    }
    while let first = groups[id]?.tasks.min, groupOf[first.first] != id { groups[id]?.tasks.removeMin() }
  }

  /// Notes that a node has inputs of a group, or will have them.
  mutating func addHolder(_ node: Int, bytes: Int64, of id: UInt64) {
    guard bytes > 0, let index = groups.index(forKey: id), let first = groups.values[index].tasks.min else {
      return
    }
    groups.values[index].holders.append((node, bytes))
    groups.values[index].mostBytes = max(groups.values[index].mostBytes, bytes)
    holderNodes[node] = true
    groupsByNode[node, default: Heap()].insert(HeldGroup(position: first.position, id: id, bytes: bytes))
  }

  mutating func addPreferredNodes(_ nodes: [Int], of id: UInt64, version: UInt64) {
    for node in nodes { addHolder(node, bytes: 1, of: id) }
    groups[id]?.size += nodes.count
    size = size + nodes.count
    profileVersion = version
  }

  /// The first task that has most of its inputs on a node.
  mutating func firstTask(near node: Int) -> (task: ReadyTaskRange, group: UInt64)? {
    while let heldGroup = groupsByNode[node]?.min {
      guard groups[heldGroup.id]?.isNear(heldGroup.bytes) == true, let task = groups[heldGroup.id]?.tasks.min
      else {
        groupsByNode[node]?.removeMin()
        continue
      }
      guard heldGroup.position < task.position else { return (task, heldGroup.id) }
      groupsByNode[node]?.replaceMin(
        with: HeldGroup(position: task.position, id: heldGroup.id, bytes: heldGroup.bytes)
      )
    }
    return nil
  }

  /// Number of tasks that can go to the same rack as one of them.
  func count(sharingInputsOf task: TaskNumber) -> Int { groups.count == 1 ? max(1, groupOf.count) : 1 }

  /// Notes that no node is idle. After a start near the inputs, the lane may then wait again.
  mutating func noteFullCluster() { if wasLastStartNear { idleSince = nil } }
}
