import ReeveModel

/// The nodes whose held room has refused a class of tasks in this round, so that equal requests skip them.
///
/// See the equivalence classes in Verma et al., "Large-scale cluster management at Google with Borg", §3.4.
struct HoldRefusals: Sendable {
  /// All properties of a request that `countBesideGPURoom` and `backfillCount` read, except its own holds.
  struct TaskClass: Hashable, Sendable {
    let shape: ShapeNumber
    let limit: TimeSpan?
    let gpuDutyPriority: Int32?
    /// The role whose holds admit any number of the tasks. `nil`: none.
    let exemptRole: Int?
  }

  struct RefusingNodes: Sendable {
    var byGPURoom = NodeBitset()
    /// These only refuse the requests that their hold binds.
    var byHold = NodeBitset()
    /// The number of `changedNodes` that were removed from both sets.
    fileprivate var changeCount: Int
  }

  var classes: [RefusingNodes] = []
  private var indices: [TaskClass: Int] = [:]
  private var changedNodes: [Int] = []

  /// Notes that the tasks or the hold of a node have changed.
  mutating func forget(_ node: Int) { if !classes.isEmpty { changedNodes.append(node) } }

  /// Brings a class up to date.
  /// - Returns: its index in `classes`.
  mutating func refresh(_ taskClass: TaskClass) -> Int {
    guard let index = indices[taskClass] else {
      indices[taskClass] = classes.count
      classes.append(RefusingNodes(changeCount: changedNodes.count))
      return classes.count - 1
    }
    for node in changedNodes[classes[index].changeCount...] {
      (classes[index].byGPURoom[node], classes[index].byHold[node]) = (false, false)
    }
    classes[index].changeCount = changedNodes.count
    return index
  }
}
