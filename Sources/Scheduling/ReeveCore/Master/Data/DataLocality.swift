import DequeModule
import ReeveModel

/// Where the inputs of the next tasks are, and the racks' open lookups of each other's data.
struct DataLocality: Sendable {
  private var lookups = PendingDataLookups<RackNumber>()
  var searches = FileSearches()
  var windows: [ReadyQueue.LaneIndex: InputWindow] = [:]
  /// The lanes of the queries that some rack may still answer, each with its last ID.
  private var openQueries = Deque<(lastID: UInt64, lane: ReadyQueue.LaneIndex, askedAt: Instant)>()
  private var lastQuery: UInt64 = 0
  /// All racks have answered the queries up to this ID.
  private var lastAnswered: UInt64 = 0
  /// Number of tasks and names that may still enter windows in this round, and at all.
  private var entryBudget = (inRound: 0, inMemory: 0)
  private(set) var nextDeadline: Instant?

  /// A node finds no task of its own in about one of this many cases.
  private static let tasksPerNode = 64
  private static let windowSizes = 4_096...65_536
  /// Limits for the tasks and names that enter windows in one round, and that are in all of them.
  private static let entriesPerRound = 2_048
  private static let entriesMax = 262_144
  /// Only the first inputs of a task are located.
  private static let inputsMax = 64
  /// Time that a task waits for the racks' answers before it is placed without them.
  static let timeout = TimeSpan.milliseconds(500)

  /// Records a rack's answers, and passes its lookups on to other racks.
  mutating func handle(_ exchange: DataExchange, from rack: RackNumber, in cluster: inout Cluster) {
    guard !exchange.isEmpty else { return }
    for holder in exchange.holders where !searches.add(holder) {
      let index = openQueries.partitioningIndex { $0.lastID >= holder.query }
      guard index < openQueries.count, let shape = windows[openQueries[index].lane]?.shape,
        let node = cluster.nodes.index(of: holder.node, in: rack), cluster.suits(node, shape)
      else { continue }
      windows[openQueries[index].lane]?.addHolder(node, bytes: holder.bytes, of: holder.query)
    }
    cluster.racks[rack].noteAnswers(upTo: exchange.lastAnswered)
    for name in exchange.soughtNames { lookups.add(rack, for: name) }
    for other in cluster.state.registry.rackList
    where !exchange.soughtNames.isEmpty && other != rack && cluster.racks[other].isSynchronized {
      cluster.racks.requestLocation(exchange.soughtNames, on: other)
    }
    for location in exchange.located {
      for asker in lookups.takeAskers(of: location.item.name)
      where asker != rack && cluster.racks[asker].isSynchronized {
        cluster.racks.send(location, to: asker)
      }
    }
  }

  /// Begins a round of the allocator, and drops the windows of lanes that have no tasks in them.
  mutating func beginRound(_ ready: ReadyQueue, _ racks: RackSessions, at now: Instant) {
    nextDeadline = nil
    entryBudget = (Self.entriesPerRound, Self.entriesMax)
    guard !windows.isEmpty || !openQueries.isEmpty else { return }
    for lane in windows.keys.filter({ ready.count(at: $0) == 0 }) { windows[lane] = nil }
    entryBudget.inMemory -= windows.values.reduce(0) { $0 + $1.size }
    lastAnswered = lastQuery(answeredBy: racks)
    // Late answers still help the tasks that are left.
    while let first = openQueries.first, first.lastID <= lastAnswered || first.askedAt + .seconds(10) < now {
      openQueries.removeFirst()
    }
  }

  /// The ID up to which all connected racks have answered the queries.
  func lastQuery(answeredBy racks: RackSessions) -> UInt64 {
    racks.rows.reduce(lastQuery) { last, rack in
      rack.isSynchronized ? min(last, rack.openQueries.map { $0.lowerBound - 1 } ?? last) : last
    }
  }

  /// Asks all racks for groups of files on behalf of a framework.
  /// - Returns: the ID of the first query.
  mutating func search(
    _ groups: [[DataName]],
    for purpose: FileSearches.Purpose,
    of framework: FrameworkNumber,
    in cluster: inout Cluster,
    at now: Instant
  ) -> UInt64 {
    let ids = lastQuery + 1..<lastQuery + 1 + UInt64(groups.count)
    lastQuery = ids.upperBound - 1
    searches.begin(ids, for: purpose, of: framework, at: now)
    cluster.askAllRacks(zip(ids, groups).map { InputQuery(id: $0, names: $1) })
    return ids.lowerBound
  }

  /// Adds the next tasks of a lane to its window, and asks the racks for their inputs.
  ///
  /// The first task of the lane is in the window afterwards.
  mutating func extendWindow(
    of run: ReadyQueue.LaneRun,
    in ready: inout ReadyQueue,
    _ cluster: inout Cluster,
    _ suitability: inout SuitabilityCache,
    _ pacer: inout LaunchPacer,
    at now: Instant
  ) {
    let targetSize = min(
      max(Self.tasksPerNode * cluster.nodes.rows.count, Self.windowSizes.lowerBound),
      Self.windowSizes.upperBound
    )
    var window = windows.removeValue(forKey: run.laneIndex) ?? InputWindow(shape: run.shape)
    defer { windows[run.laneIndex] = window }
    let count = ready.windowCount(at: run.laneIndex)
    let lacksFront = window.groupOf[run.front.first] == nil
    let isOutdated = window.profileVersion.map { $0 != cluster.nodes.profileVersion } ?? false
    if isOutdated || window.shape != run.shape || window.groupOf.count > 2 * count + 64
      || count > 2 * targetSize
      || lacksFront && ready.isFrontInWindow(at: run.laneIndex)
    {
      ready.closeWindow(at: run.laneIndex)
      let idleSince = isOutdated ? window.idleSince : nil
      window = InputWindow(shape: run.shape)
      window.idleSince = idleSince
    }
    // The window is refilled in steps, because each step costs a message to every rack.
    guard window.groupOf[run.front.first] == nil || count < targetSize - targetSize / 16 else { return }
    var queries = [InputQuery]()
    var names = InputNames(limit: Self.inputsMax)
    while min(entryBudget.inRound, entryBudget.inMemory) > 0 || window.groupOf[run.front.first] == nil,
      let task = ready.extendWindow(at: run.laneIndex, to: targetSize)
    {
      let affinity = names.affinity(of: task, in: cluster.state, &pacer, at: now)
      let sizeBefore = window.size
      if window.add(task, with: affinity, as: lastQuery + 1, at: now) {
        lastQuery += 1
        if !affinity.names.isEmpty { queries.append(InputQuery(id: lastQuery, names: affinity.names)) }
        if affinity.isPreference {
          var budget = WorkBudget()
          let nodes = cluster.preferredNodes(affinity.preferences, for: run.shape, &suitability, &budget)
          window.addPreferredNodes(nodes, of: lastQuery, version: cluster.nodes.profileVersion)
          pacer.charge(budget.spent, to: cluster.state.jobs.user(of: task.job), at: now)
        }
      }
      entryBudget = (
        entryBudget.inRound - (window.size - sizeBefore), entryBudget.inMemory - (window.size - sizeBefore)
      )
      let isPaused = pacer.pauseEnd(for: task.job, in: cluster.state.jobs, at: now) != nil
      if isPaused, window.groupOf[run.front.first] != nil { break }
    }
    if entryBudget.inRound <= 0 { wake(at: now + .microseconds(1)) }
    guard !queries.isEmpty else { return }
    openQueries.append((lastQuery, run.laneIndex, now))
    cluster.askAllRacks(queries)
  }

  /// Whether all racks have answered the query of a group, or had enough time.
  func isLocated(_ id: UInt64, in window: InputWindow, at now: Instant) -> Bool {
    id <= lastAnswered
      || window.groups[id].map { $0.affinity.names.isEmpty || $0.askedAt + Self.timeout <= now } ?? true
  }

  /// The racks in whose backlog the first task of a run is near its inputs. `nil`: all are alike.
  func racks(near run: ReadyQueue.LaneRun, in cluster: Cluster, at now: Instant) -> Set<RackNumber>? {
    guard let window = windows[run.laneIndex], let id = window.groupOf[run.front.first] else { return nil }
    // In a backlog, a task would miss its preferred nodes in other racks.
    guard isLocated(id, in: window, at: now), window.groups[id]?.affinity.isPreference != true else {
      return []
    }
    let nodes = window.groups[id]?.nearNodes ?? []
    return nodes.isEmpty ? nil : Set(nodes.map { cluster.nodes.rows[$0].rack })
  }

  mutating func wake(at time: Instant) { nextDeadline = min(nextDeadline ?? time, time) }
}

/// Computes the names of the files that tasks read, or of their image.
private struct InputNames {
  let limit: Int
  /// The names of the last template, if they are the same for all its tasks.
  private var cachedInputs: (template: TemplateNumber, names: [DataName])?

  init(limit: Int) { self.limit = limit }

  /// Preferences take precedence over inputs.
  mutating func affinity(
    of task: ReadyTaskRange,
    in state: ClusterState,
    _ pacer: inout LaunchPacer,
    at now: Instant
  ) -> Affinity {
    let taskIndex = state.jobs[task.job].taskIndex(task.first)
    let rules = state.jobs[task.job].spec.preferences(at: taskIndex, state.jobs[task.job].layout)
    guard !rules.isEmpty else { return Affinity(names: inputs(of: task, in: state, &pacer, at: now)) }
    // The look-up charges the user for long texts.
    if state.jobs[task.job].isPaced { _ = pacer.lookUp(taskIndex, in: task.job, state, at: now) }
    return Affinity(preferences: rules)
  }

  /// The node reports invalid names.
  private mutating func inputs(
    of task: ReadyTaskRange,
    in state: ClusterState,
    _ pacer: inout LaunchPacer,
    at now: Instant
  ) -> [DataName] {
    let taskIndex = state.jobs[task.job].taskIndex(task.first)
    let number = state.jobs.template(at: taskIndex, of: task.job)
    if let cachedInputs, cachedInputs.template == number { return cachedInputs.names }
    let texts = state.templates[number.index].inputs.prefix(limit)
    let job = state.jobs[task.job].spec.fileID
    let needsLookups = !texts.isEmpty && state.needsLookups(task.job)
    guard needsLookups || texts.contains(where: { $0.utf8.contains(UInt8(ascii: "%")) }) else {
      let image = state.templates[number.index].preferredImage(under: state.policy.placement ?? .pack)
      let names = image.map { [$0] } ?? texts.compactMap { try? DataName(parsing: $0, of: job) }
      cachedInputs = (number, names)
      return names
    }
    let values = needsLookups ? pacer.lookUp(taskIndex, in: task.job, state, at: now).values : []
    let placeholders = state.jobs[task.job].spec.placeholders(
      at: taskIndex,
      state.jobs[task.job].layout,
      values: values
    )
    return Array(((try? placeholders.names(ofInputs: Array(texts), in: job)) ?? []).prefix(limit))
  }
}

extension Cluster {
  fileprivate mutating func askAllRacks(_ queries: [InputQuery]) {
    for rack in state.registry.rackList where racks[rack].isSynchronized { racks.ask(queries, of: rack) }
  }

  /// The longest time that a task waits for a node with its inputs. `nil`: their location doesn't matter.
  var localityWait: TimeSpan? {
    nodes.rows.count > 1
      ? racks.rows.lazy.compactMap { $0.isSynchronized ? $0.localityWait : nil }.max() : nil
  }
}
