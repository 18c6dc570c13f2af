import DequeModule
import HeapModule
import OrderedCollections
package import ReeveModel

/// Launches that have their resources and wait for inputs, with the fetches of these inputs.
///
/// An input is fetched once for all launches that need it. If an address fails, the next one is tried. If all
/// have failed or none is known, the rack scheduler is asked for addresses, at growing intervals.
package struct InputStaging: Sendable {
  private var waitingSpawns: [AttemptID: WaitingSpawn] = [:]
  private var fetches: [DataName: Fetch] = [:]
  /// All inputs of the waiting launches, by user.
  private(set) var inputCounts: [String: Int] = [:]
  /// The users take turns, in this order.
  private var users = OrderedDictionary<String, UserFetches>()
  private var underWayCount = 0
  /// Only the latest timer of a wanted file counts.
  private var timers = Heap<Timer>()
  private var lastTimer = 0
  private var timersResumeAt = Instant(microseconds: .min)
  private var questions: [DataName] = []

  private struct UserFetches: Sendable {
    var count = 0
    var underWayCount = 0
    /// Files that got an address. Some may have arrived or been given up since.
    var ready = Deque<DataName>()
  }

  private struct Timer: Comparable, Sendable {
    let time: Instant
    let number: Int
    let name: DataName

    static func < (a: Timer, b: Timer) -> Bool { (a.time, a.number) < (b.time, b.number) }
  }

  private struct WaitingSpawn: Sendable {
    var spawn: AgentEffect.Spawn
    var missing: Set<DataName>
  }

  private struct Fetch: Sendable {
    /// The user of the first launch that needed the file.
    let user: String
    var attempts: [AttemptID] = []
    var location: DataLocation?
    /// The nodes that share the file. They take turns with the rack scheduler, which knows only fetched copies.
    var sharers: DataLocation?
    /// The index of the address that is used now or next.
    var nextAddressIndex = 0
    var isUnderWay = false
    /// Whether the runtime was told to stop the transfer. Its end is then no failure.
    var isStopping = false
    var failures = 0
    /// The time since which no address has been known.
    var missingSince: Instant
    var firstAskedAt: Instant?
    var timer = 0
    var pause = InputStaging.firstPause
    var problem = ""
    /// Why the object storage couldn't be searched. Empty: it could.
    var storageProblem = ""

    /// Whether the rack scheduler must be asked for addresses.
    var isWanted: Bool { location == nil && !isUnderWay && !attempts.isEmpty }
  }

  /// The interval between two requests to the rack scheduler. It doubles each time, up to `longestPause`.
  private static let firstPause = TimeSpan.milliseconds(50)
  private static let longestPause = TimeSpan.seconds(2)
  /// The time from the first request to the fourth.
  private static let storageDelay = TimeSpan.milliseconds(350)
  /// After this many timers, other events get their turn.
  private static let timersPerTurn = 1_000
  private static let timerPause = TimeSpan.milliseconds(1)
  /// A file is given up after this number of failures.
  private static let failuresMax = 8

  package init() {}

  package var isEmpty: Bool { waitingSpawns.isEmpty && fetches.isEmpty }
  package func has(_ attempt: AttemptID) -> Bool { waitingSpawns[attempt] != nil }
  package var attempts: [AttemptID] { waitingSpawns.keys.sorted() }

  package mutating func add(_ spawn: AgentEffect.Spawn, missing: [DataName], at now: Instant) {
    waitingSpawns[spawn.attempt] = WaitingSpawn(spawn: spawn, missing: Set(missing))
    inputCounts[spawn.shared.user, default: 0] += spawn.inputs.count
    for name in missing { requestInput(name, for: spawn, at: now) }
  }

  private mutating func requestInput(_ name: DataName, for spawn: AgentEffect.Spawn, at now: Instant) {
    if fetches[name] == nil {
      fetches[name] = Fetch(user: spawn.shared.user, missingSince: now)
      users[spawn.shared.user, default: UserFetches()].count += 1
      setTimer(of: name, to: now)
    }
    fetches[name]?.attempts.append(spawn.attempt)
    if let location = spawn.dataSetSearch.found?.remote[name] {
      fetches[name]?.sharers = location
      located(location)
    }
    // Objects always come from S3.
    guard let size = spawn.objects?[name] else { return }
    located(DataLocation(DataItem(name: name, size: size, checksum: .zero), at: [name.url], isRemote: true))
  }

  private mutating func setTimer(of name: DataName, to time: Instant) {
    lastTimer += 1
    fetches[name]?.timer = lastTimer
    timers.insert(Timer(time: time, number: lastTimer, name: name))
  }

  @discardableResult private mutating func removeFetch(_ name: DataName) -> Fetch? {
    guard let fetch = fetches.removeValue(forKey: name) else { return nil }
    if fetch.isUnderWay { countTransfers(-1, of: fetch.user) }
    users[fetch.user]?.count -= 1
    if users[fetch.user]?.count == 0 { users[fetch.user] = nil }
    if fetches.isEmpty {
      timers = Heap()
      questions = []
    }
    return fetch
  }

  private mutating func countTransfers(_ change: Int, of user: String) {
    underWayCount += change
    users[user]?.underWayCount += change
  }

  /// Stops the transfers that only this launch needs. Call it before `remove`.
  /// - Returns: their files, sorted.
  mutating func stopTransfers(for attempt: AttemptID) -> [DataName] {
    let names = (waitingSpawns[attempt]?.missing ?? []).filter {
      fetches[$0]?.isUnderWay == true && fetches[$0]?.attempts == [attempt]
    }
    for name in names { fetches[name]?.isStopping = true }
    return names.sorted()
  }

  package mutating func remove(_ attempt: AttemptID) -> AgentEffect.Spawn? {
    guard let removed = waitingSpawns.removeValue(forKey: attempt) else { return nil }
    inputCounts[removed.spawn.shared.user]? -= removed.spawn.inputs.count
    for name in removed.missing {
      fetches[name]?.attempts.removeAll { $0 == attempt }
      // A fetch in progress continues, because the file may be needed again.
      if let fetch = fetches[name], fetch.attempts.isEmpty, !fetch.isUnderWay { removeFetch(name) }
    }
    return removed.spawn
  }

  /// Notes that files of the store are lost. Waiting launches that need them wait for other copies.
  package mutating func lose(_ names: Set<DataName>, at now: Instant) {
    for spawn in attempts.compactMap({ waitingSpawns[$0]?.spawn }) {
      for name in spawn.inputs where names.contains(name) {
        if waitingSpawns[spawn.attempt]?.missing.insert(name).inserted == true {
          requestInput(name, for: spawn, at: now)
        }
      }
    }
  }

  /// Removes the launches that wait for these files under their unbound names, and gives them the origins.
  mutating func takeLaunches(boundBy names: [DataName]) -> [AgentEffect.Spawn] {
    var attempts: Set<AttemptID> = []
    for name in names {
      for attempt in waiting(for: name.unbound) {
        waitingSpawns[attempt]?.spawn.lateOrigins[name.unbound] = name.origin
        attempts.insert(attempt)
      }
    }
    return attempts.sorted().compactMap { remove($0) }
  }

  /// Notes the addresses that the rack scheduler has sent for a file.
  package mutating func located(_ location: DataLocation) {
    guard let fetch = fetches[location.item.name], !fetch.isUnderWay, !location.addresses.isEmpty else {
      return
    }
    if fetch.location == nil { users[fetch.user]?.ready.append(location.item.name) }
    fetches[location.item.name]?.location = location
    fetches[location.item.name]?.nextAddressIndex = 0
  }

  /// Whether so many requests for a file were in vain that the object storage should be searched.
  ///
  /// Nodes come first, because they are nearer.
  package func isUnanswered(_ name: DataName, at now: Instant) -> Bool {
    (fetches[name]?.firstAskedAt ?? now) + Self.storageDelay <= now
  }

  /// Notes that the object storage has a file, unless a node has offered it meanwhile.
  package mutating func foundInStorage(_ item: DataItem) {
    if fetches[item.name]?.location == nil {
      located(DataLocation(item, at: [DataLocation.storage], isRemote: true))
    }
  }

  package mutating func storageFailed(_ names: [DataName], _ problem: String) {
    for name in names { fetches[name]?.storageProblem = problem }
  }

  /// Starts the next fetches.
  /// - Parameter limit: the maximum number of fetches in progress. A user's first one may exceed it.
  /// - Returns: the files to fetch, with their addresses and users.
  package mutating func takeReady(limit: Int) -> [(item: DataItem, address: String, user: String)] {
    var readyFetches: [(item: DataItem, address: String, user: String)] = []
    while let index = nextUser(within: limit) {
      let name = users.values[index].ready.removeFirst()
      guard let fetch = fetches[name], !fetch.isUnderWay, let location = fetch.location else { continue }
      fetches[name]?.isUnderWay = true
      readyFetches.append((location.item, location.addresses[fetch.nextAddressIndex], fetch.user))
      countTransfers(1, of: fetch.user)
      let served = users.remove(at: index)
      users[served.key] = served.value
    }
    return readyFetches
  }

  private func nextUser(within limit: Int) -> Int? {
    users.values.firstIndex { !$0.ready.isEmpty && (underWayCount < limit || $0.underWayCount == 0) }
  }

  /// Notes the arrival of a file.
  /// - Returns: the launches that can start now.
  package mutating func arrived(_ name: DataName) -> [AgentEffect.Spawn] {
    guard let fetch = removeFetch(name) else { return [] }
    return fetch.attempts.compactMap { attempt in
      waitingSpawns[attempt]?.missing.remove(name)
      guard waitingSpawns[attempt]?.missing.isEmpty == true else { return nil }
      return remove(attempt)
    }
  }

  /// The source of a fetch in progress. `.node`: a task has written the file here meanwhile.
  func source(of name: DataName) -> InputSource {
    guard let location = fetches[name]?.location else { return .node }
    return location.isRemote ? .remote : .rack
  }

  /// The launches that wait for a file.
  package func waiting(for name: DataName) -> [AttemptID] { fetches[name]?.attempts ?? [] }

  /// Notes a failed fetch. With `isBusy`, it doesn't count as a failure, because the file can be fetched
  /// later.
  package mutating func failed(
    _ name: DataName,
    at address: String,
    _ problem: String,
    isBusy: Bool = false,
    at now: Instant
  ) {
    guard var fetch = fetches[name], fetch.isUnderWay else { return }
    fetch.isUnderWay = false
    countTransfers(-1, of: fetch.user)
    if !fetch.isStopping {
      // The master soon gets the chance to name other nodes for a shared file.
      if !isBusy { fetch.failures += fetch.sharers == nil ? 1 : Self.failuresMax / 2 }
      fetch.nextAddressIndex += 1
      fetch.problem = "\(address): \(problem)"
      // The client of S3 has already retried.
      if name.isObject {
        fetch.failures = Self.failuresMax
        fetch.problem = problem
      }
    }
    fetch.isStopping = false
    if fetch.nextAddressIndex >= fetch.location?.addresses.count ?? 0 {
      fetch.location = nil
      fetch.missingSince = now
    }
    fetches[name] = fetch
    if fetch.attempts.isEmpty {
      removeFetch(name)
    } else if fetch.location == nil {
      setTimer(of: name, to: fetch.failures >= Self.failuresMax ? now : now + fetch.pause)
    } else {
      users[fetch.user]?.ready.prepend(name)
    }
  }

  package var hasQuestions: Bool { !questions.isEmpty }

  /// The files to ask the rack scheduler about now.
  package mutating func takeQuestions() -> [DataName] { exchange(&questions, with: []) }

  package struct GivenUp: Sendable {
    package let spawn: AgentEffect.Spawn
    package let reason: FailureReason
    package let message: String
    package let missingInputs: [DataName]
  }

  /// Chooses the questions of this turn.
  /// - Returns: the removed launches, whose inputs were on no node for `wait`, or can't be fetched.
  package mutating func expireTimers(at now: Instant, givingUpAfter wait: TimeSpan) -> [GivenUp] {
    var abandonedLaunches: [GivenUp] = []
    questions = []
    guard now >= timersResumeAt else { return [] }
    defer { if let next = timers.min, next.time <= now { timersResumeAt = now + Self.timerPause } }
    for _ in 0..<Self.timersPerTurn {
      guard let timer = timers.min, timer.time <= now else { break }
      let name = timers.removeMin().name
      guard var fetch = fetches[name], fetch.timer == timer.number, fetch.isWanted else { continue }
      if fetch.failures >= Self.failuresMax || now >= fetch.missingSince + wait {
        abandonedLaunches += giveUp(name, fetch)
        continue
      }
      if let sharers = fetch.sharers, fetch.firstAskedAt != nil {
        fetches[name]?.firstAskedAt = nil
        located(sharers)
        continue
      }
      // A user repeats about 1,000 requests per second, because each one reaches all racks.
      let spread = min(1_000 * Int64(users[fetch.user]?.count ?? 0), wait.microseconds / 3)
      let next = min(now + max(fetch.pause, .microseconds(spread)), fetch.missingSince + wait)
      fetch.pause = min(fetch.pause + fetch.pause, Self.longestPause)
      fetch.firstAskedAt = fetch.firstAskedAt ?? now
      fetches[name] = fetch
      setTimer(of: name, to: next)
      questions.append(name)
    }
    return abandonedLaunches
  }

  private mutating func giveUp(_ name: DataName, _ fetch: Fetch) -> [GivenUp] {
    let reason = fetch.failures > 0 ? FailureReason.dataUnavailable : .dataMissing
    var message =
      fetch.failures > 0
      ? "The input \(name.unbound) couldn't be fetched. The last try was from \(fetch.problem)."
      : name.isUpload
        ? Self.missingUploadMessage
        : "The input \(name.unbound) isn't on any node that is up. \(Self.missingInputAdvice)"
    if name.isObject { message = "An input couldn't be fetched: \(fetch.problem)." }
    if !fetch.storageProblem.isEmpty {
      message += " The object storage couldn't be searched: \(fetch.storageProblem)."
    }
    return fetch.attempts.compactMap { attempt in
      let names = missingOutputs(for: attempt, first: name)
      return remove(attempt).map {
        GivenUp(spawn: $0, reason: reason, message: message, missingInputs: names)
      }
    }
  }

  /// The inputs from a launch's own job that have no address. Empty: `first` is from elsewhere.
  ///
  /// The list takes the room of the output in a result. The next attempt reports the rest.
  private func missingOutputs(for attempt: AttemptID, first: DataName) -> [DataName] {
    guard let waiting = waitingSpawns[attempt], first.set == waiting.spawn.fileID.text, !first.isSharedVersion
    else { return [] }
    var bytes = 0
    return waiting.missing.filter { $0.set == first.set && fetches[$0]?.isWanted == true }.sorted()
      .filter { name in
        bytes += name.description.utf8.count + 4
        return bytes <= 2 * Limits.tail
      }
  }

  /// Uploaded files are deleted some time after the end of their job, which users can still retry.
  private static let missingUploadMessage =
    "The files from --upload or --stdin aren't on any node that is up. Submit the job again to send them."
  private static let missingInputAdvice =
    "To wait for the task that writes it, use --after. To send a file of your own, use --upload instead. "
    + "Otherwise check that it wasn't deleted and hasn't expired. "
    + "A node with a full disk also removes the files of its largest user."

  package var nextDeadline: Instant? { timers.min.map { max($0.time, timersResumeAt) } }

  package func violations() -> [String] {
    var violations: [String] = []
    for (attempt, waitingSpawn) in waitingSpawns {
      if waitingSpawn.missing.isEmpty { violations.append("attempt \(attempt) waits for no input") }
      for name in waitingSpawn.missing where fetches[name]?.attempts.contains(attempt) != true {
        violations.append("attempt \(attempt) waits for \(name), which nobody fetches")
      }
    }
    return violations.sorted()
  }
}
