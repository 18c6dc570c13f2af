package import ReeveModel

/// Journaled frameworks and roles.
///
/// Frameworks are numbered by their first subscription. Number 0 is the built-in queue.
package struct FrameworkTable: Equatable, Sendable {
  package struct RegisteredFramework: Equatable, Sendable {
    package var info: FrameworkInfo
    /// Open job that contains the framework's tasks. 0: the built-in queue, which has none.
    package var job: JobNumber
    /// `nil`: the framework hasn't ended.
    package var end: FrameworkEnd?
    /// Requested resources of the framework's attempts.
    package var used = ResourceSet.zero
    /// The part of `used` that belongs to tasks with GPUs.
    var withGPUs = ResourceSet.zero

    package var isRemoved: Bool { end != nil }
  }

  package private(set) var rows = SparseArray([
    RegisteredFramework(
      info: FrameworkInfo(id: FrameworkInfo.batchID, role: Role.batchName),
      job: JobNumber(0)
    )
  ])
  /// Frameworks that aren't removed or still hold resources, by number.
  package private(set) var live = [FrameworkNumber.batch]
  private var numbersByID: [JobID: FrameworkNumber] = [:]
  private var byJob: [JobNumber: FrameworkNumber] = [:]
  /// Configured roles. A role that only frameworks name has weight 1, no guarantee and no limit.
  package private(set) var roles: [String: Role] = [:]
  /// Results that frameworks haven't acknowledged yet.
  package private(set) var unacknowledged: [TaskNumber: UnacknowledgedEnd] = [:]

  package init() {}

  package subscript(number: FrameworkNumber) -> RegisteredFramework { rows[number.index] }

  /// The latest framework with a reference `USER@ID`, or any running one with an ID.
  package subscript(id: JobID) -> FrameworkNumber? { numbersByID[id] ?? running(id).first }

  /// The frameworks of all users that have this ID and haven't ended.
  func running(_ id: JobID) -> [FrameworkNumber] {
    live.filter { $0 != .batch && self[$0].info.id == id && !self[$0].isRemoved }
  }

  package var next: FrameworkNumber { FrameworkNumber(UInt32(rows.end)) }

  /// Framework that owns the tasks of a job.
  func framework(ofJob head: JobNumber) -> FrameworkNumber { byJob[head] ?? .batch }

  /// Whether jobs and users can get this role.
  func hasRole(_ name: String) -> Bool { name == Role.batchName || roles[name] != nil }

  package func role(named name: String) -> Role { roles[name] ?? Role(name: name) }

  func role(of number: FrameworkNumber) -> Role { role(named: self[number].info.role) }

  /// Names of configured roles and of roles that frameworks use, sorted.
  package var roleNames: [String] {
    Set(live.map { self[$0].info.role }).union(roles.keys).sorted()
  }

  /// Adds a framework, or updates the settings of a known one.
  mutating func subscribe(_ framework: SubscribedFramework) {
    if framework.number == next {
      rows.append(RegisteredFramework(info: framework.info, job: framework.job))
      numbersByID[framework.info.qualifiedID] = framework.number
      byJob[framework.job] = framework.number
      live.append(framework.number)
    } else {
      rows[framework.number.index].info = framework.info
    }
  }

  mutating func remove(_ number: FrameworkNumber, _ end: FrameworkEnd, tasks isOwn: (TaskNumber) -> Bool) {
    rows[number.index].end = end
    unacknowledged = unacknowledged.filter { !isOwn($0.key) }
    leaveIfDone(number)
  }

  mutating func set(_ role: Role) { roles[role.name] = role }
  mutating func forgetRole(_ name: String) { roles[name] = nil }

  @inline(__always) mutating func hold(_ resources: ResourceSet, times count: Int, _ number: FrameworkNumber)
  {
    rows[number.index].used.add(resources, times: count)
    if resources.hasGPUs { rows[number.index].withGPUs.add(resources, times: count) }
  }

  /// Counts the change in size of an attempt.
  mutating func add(_ growth: Resources, hasGPUs: Bool, to number: FrameworkNumber) {
    rows[number.index].used.standard += growth
    if hasGPUs { rows[number.index].withGPUs.standard += growth }
  }

  @inline(__always) mutating func release(_ resources: ResourceSet, _ number: FrameworkNumber) {
    hold(resources, times: -1, number)
    if number != .batch, rows[number.index].isRemoved { leaveIfDone(number) }
  }

  private mutating func leaveIfDone(_ number: FrameworkNumber) {
    if rows[number.index].used == .zero { live.removeAll { $0 == number } }
  }

  /// Keeps a task's result until its framework acknowledges it.
  mutating func noteEnd(_ task: TaskNumber, _ end: UnacknowledgedEnd, of number: FrameworkNumber) {
    if !rows[number.index].isRemoved { unacknowledged[task] = end }
  }

  /// Deletes a result that was acknowledged, or whose task runs again.
  mutating func acknowledge(_ task: TaskNumber) { unacknowledged[task] = nil }

  /// Restores a framework from a snapshot.
  mutating func restore(_ savedFramework: SnapshotFramework) {
    skip(to: savedFramework.framework.number)
    subscribe(savedFramework.framework)
    rows[savedFramework.framework.number.index].end = savedFramework.end
  }

  mutating func skip(to number: FrameworkNumber) { rows.skip(to: number.index) }

  /// Removes ended frameworks whose jobs leave the state.
  mutating func forget(_ numbers: [FrameworkNumber]) {
    guard !numbers.isEmpty else { return }
    rows.remove(numbers.map { $0.index })
    rebuildIndices()
  }

  /// Adds the ended framework of a job that returns from the archive.
  mutating func insert(_ saved: SnapshotFramework) {
    let row = RegisteredFramework(info: saved.framework.info, job: saved.framework.job, end: saved.end)
    rows.insert([row], at: [saved.framework.number.index])
    rebuildIndices()
  }

  private mutating func rebuildIndices() {
    numbersByID = [:]
    byJob = [:]
    for (index, row) in zip(rows.numbers, rows.values).dropFirst() {
      numbersByID[row.info.qualifiedID] = FrameworkNumber(UInt32(index))
      byJob[row.job] = FrameworkNumber(UInt32(index))
    }
  }

  /// Removes frameworks without resources from `live`. Called after `restore`, when all attempts are known.
  mutating func settle() {
    for number in live where self[number].isRemoved { leaveIfDone(number) }
  }
}
