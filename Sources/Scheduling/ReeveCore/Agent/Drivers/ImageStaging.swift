import ReeveModel

/// The launches that wait for their images, and the calls to drivers that run for images.
struct ImageStaging: Sendable {
  /// The launches for each image, in the order of their arrival. No list is empty.
  private var launchesByImage: [ImageKey: [WaitingLaunch]] = [:]
  private var fetches: [ImageKey: RunningFetch] = [:]
  private var removals: Set<ImageKey> = []
  private(set) var isUnreported = false

  struct WaitingLaunch: Sendable {
    var spawn: AgentEffect.Spawn
    /// The user whose registry logins count. Empty: all jobs have the same.
    var user: String
    var pull: PullPolicy
  }

  struct RunningFetch: Sendable {
    var user: String
    var job: JobID
    /// The policy of the launch that has caused the fetch.
    var pull: PullPolicy
    /// Whether the image is on the node, and the registry is asked if the user may have it.
    var checksAccess = false
    var isStopped = false
  }

  /// All waiting attempts, sorted.
  var attempts: [AttemptID] { launchesByImage.values.joined().map(\.spawn.attempt).sorted() }

  /// Whether a call runs for an image, or launches wait for it.
  func isBusy(_ key: ImageKey) -> Bool {
    fetches[key] != nil || removals.contains(key) || launchesByImage[key] != nil
  }

  var isRemoving: Bool { !removals.isEmpty }

  mutating func add(_ launch: WaitingLaunch, for key: ImageKey) {
    launchesByImage[key, default: []].append(launch)
    isUnreported = true
  }

  /// Starts the fetch for the first launch that waits for an image, unless another call runs for it.
  mutating func startFetch(_ key: ImageKey) -> DriverEffect? {
    guard fetches[key] == nil, !removals.contains(key), let first = launchesByImage[key]?.first else {
      return nil
    }
    fetches[key] = RunningFetch(user: first.user, job: first.spawn.fileID, pull: first.pull)
    return .fetch(key, user: first.user, first.pull)
  }

  /// Repeats a fetch so that the registry checks the user's logins.
  mutating func checkAccess(_ key: ImageKey, after fetch: RunningFetch) -> DriverEffect {
    fetches[key] = RunningFetch(user: fetch.user, job: fetch.job, pull: fetch.pull, checksAccess: true)
    return .fetch(key, user: fetch.user, .always)
  }

  mutating func endFetch(_ key: ImageKey) -> RunningFetch? { fetches.removeValue(forKey: key) }

  /// Stops the fetches for which no launch of their user waits.
  mutating func stopUnwanted() -> [DriverEffect] {
    let unwantedFetches = fetches.filter { key, fetch in
      !fetch.isStopped && launchesByImage[key]?.contains { $0.user == fetch.user } != true
    }
    for key in unwantedFetches.keys { fetches[key]?.isStopped = true }
    return unwantedFetches.keys.sorted().map { .stopFetch($0) }
  }

  mutating func startRemoval(_ key: ImageKey) { removals.insert(key) }
  mutating func endRemoval(_ key: ImageKey) { removals.remove(key) }

  /// Removes and returns some of the launches that wait for an image.
  mutating func takeLaunches(_ key: ImageKey, where isSelected: (WaitingLaunch) -> Bool) -> [AgentEffect
    .Spawn]
  {
    let waitingLaunches = launchesByImage[key] ?? []
    let stillWaiting = waitingLaunches.filter { !isSelected($0) }
    launchesByImage[key] = stillWaiting.isEmpty ? nil : stillWaiting
    if stillWaiting.count < waitingLaunches.count { isUnreported = true }
    return waitingLaunches.filter(isSelected).map(\.spawn)
  }

  mutating func remove(_ attempt: AttemptID) -> AgentEffect.Spawn? {
    guard let key = launchesByImage.first(where: { $0.value.contains { $0.spawn.attempt == attempt } })?.key
    else {
      return nil
    }
    return takeLaunches(key) { $0.spawn.attempt == attempt }.first
  }

  /// Notes that the rack knows of no waiting launches.
  mutating func beginSession() { isUnreported = !launchesByImage.isEmpty }

  /// Whether `attempts` has changed since the last call.
  mutating func takeChange() -> Bool {
    defer { isUnreported = false }
    return isUnreported
  }
}
