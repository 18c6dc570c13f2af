import OrderedCollections
package import ReeveModel

/// Launches that have their resources and wait for inputs, with the fetches of these inputs.
///
/// An input is fetched once for all launches that need it. If an address fails, the next one is tried. If all
/// have failed or none is known, the rack scheduler is asked for addresses, at growing intervals.
package struct InputStaging: Sendable {
  private var waitingSpawns: [AttemptID: WaitingSpawn] = [:]
  private var fetches = OrderedDictionary<DataName, Fetch>()

  private struct WaitingSpawn: Sendable {
    var spawn: AgentEffect.Spawn
    var missing: Set<DataName>
  }

  private struct Fetch: Sendable {
    var attempts: [AttemptID] = []
    var location: DataLocation?
    /// The index of the address that is used now or next.
    var nextAddressIndex = 0
    var isUnderWay = false
    var failures = 0
    /// The time since which no address has been known.
    var missingSince: Instant
    var nextLookupAt: Instant
    var pause = InputStaging.firstPause
    var problem = ""
    /// Why the object storage couldn't be searched. Empty: it could.
    var storageProblem = ""
    /// A waiting launch excludes the versions of earlier attempts.
    var oldest = AttemptID.none

    /// Whether the rack scheduler must be asked for addresses.
    var isWanted: Bool { location == nil && !isUnderWay && !attempts.isEmpty }
  }

  /// The interval between two requests to the rack scheduler. It doubles each time, up to `longestPause`.
  private static let firstPause = TimeSpan.milliseconds(50)
  private static let longestPause = TimeSpan.seconds(2)
  /// The pause after the fourth request, which leaves 350 ms after the first.
  private static let storagePause = TimeSpan.milliseconds(800)
  /// A file is given up after this number of failures.
  private static let failuresMax = 8

  package init() {}

  package var isEmpty: Bool { waitingSpawns.isEmpty && fetches.isEmpty }
  package func has(_ attempt: AttemptID) -> Bool { waitingSpawns[attempt] != nil }
  package var attempts: [AttemptID] { waitingSpawns.keys.sorted() }

  package mutating func add(_ spawn: AgentEffect.Spawn, missing: [DataName], at now: Instant) {
    waitingSpawns[spawn.attempt] = WaitingSpawn(spawn: spawn, missing: Set(missing))
    for name in missing { requestInput(name, for: spawn.attempt, at: now) }
  }

  private mutating func requestInput(_ name: DataName, for attempt: AttemptID, at now: Instant) {
    fetches[name, default: Fetch(missingSince: now, nextLookupAt: now)].attempts.append(attempt)
    if let oldest = waitingSpawns[attempt]?.spawn.oldestVersions[name], let known = fetches[name]?.oldest {
      fetches[name]?.oldest = max(known, oldest)
    }
    // Objects always come from S3.
    guard let size = waitingSpawns[attempt]?.spawn.objects?[name] else { return }
    located(DataLocation(DataItem(name: name, size: size, checksum: .zero), at: [name.url], isRemote: true))
  }

  /// Removes a launch that won't start.
  package mutating func remove(_ attempt: AttemptID) -> AgentEffect.Spawn? {
    guard let removedSpawn = waitingSpawns.removeValue(forKey: attempt) else { return nil }
    for name in removedSpawn.missing.sorted() {
      fetches[name]?.attempts.removeAll { $0 == attempt }
      // A fetch in progress continues, because the file may be needed again.
      guard let index = fetches.index(forKey: name), fetches.values[index].attempts.isEmpty,
        !fetches.values[index].isUnderWay
      else { continue }
      // A removal in the middle would move all later fetches.
      fetches.swapAt(index, fetches.count - 1)
      fetches.removeLast()
    }
    return removedSpawn.spawn
  }

  /// Notes that a file of the store is lost. Waiting launches that need it wait for another copy.
  package mutating func lose(_ name: DataName, at now: Instant) {
    for attempt in attempts where waitingSpawns[attempt]?.spawn.inputs.contains(name) == true {
      if waitingSpawns[attempt]?.missing.insert(name).inserted == true {
        requestInput(name, for: attempt, at: now)
      }
    }
  }

  func isOutdated(_ item: DataItem) -> Bool { item.predates(fetches[item.name]?.oldest ?? AttemptID.none) }

  /// Notes the addresses that the rack scheduler has sent for a file.
  package mutating func located(_ location: DataLocation) {
    guard let fetch = fetches[location.item.name], !fetch.isUnderWay, !location.addresses.isEmpty else {
      return
    }
    guard !isOutdated(location.item) else { return }
    fetches[location.item.name]?.location = location
    fetches[location.item.name]?.nextAddressIndex = 0
  }

  /// Whether so many requests for a file were in vain that the object storage should be searched.
  ///
  /// Nodes come first, because one of them may have a newer version that it hasn't copied yet.
  package func isUnanswered(_ name: DataName) -> Bool { fetches[name]?.pause ?? .zero >= Self.storagePause }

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
  /// - Parameter limit: the maximum number of fetches in progress.
  /// - Returns: the files to fetch, with their addresses.
  package mutating func takeReady(limit: Int) -> [(item: DataItem, address: String)] {
    var freeFetchSlots = limit - fetches.values.count { $0.isUnderWay }
    guard freeFetchSlots > 0 else { return [] }
    var readyFetches: [(item: DataItem, address: String)] = []
    for name in fetches.keys where freeFetchSlots > 0 {
      guard let fetch = fetches[name], !fetch.isUnderWay, let location = fetch.location else { continue }
      fetches[name]?.isUnderWay = true
      readyFetches.append((location.item, location.addresses[fetch.nextAddressIndex]))
      freeFetchSlots -= 1
    }
    return readyFetches
  }

  /// Notes the arrival of a file.
  /// - Returns: the launches that can start now.
  package mutating func arrived(_ name: DataName) -> [AgentEffect.Spawn] {
    guard let fetch = fetches.removeValue(forKey: name) else { return [] }
    return fetch.attempts.compactMap { attempt in
      waitingSpawns[attempt]?.missing.remove(name)
      guard waitingSpawns[attempt]?.missing.isEmpty == true else { return nil }
      return waitingSpawns.removeValue(forKey: attempt)?.spawn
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
    if !isBusy { fetch.failures += 1 }
    fetch.nextAddressIndex += 1
    fetch.problem = "\(address): \(problem)"
    // The client of S3 has already retried.
    if name.isObject { (fetch.failures, fetch.problem) = (Self.failuresMax, problem) }
    if fetch.nextAddressIndex >= fetch.location?.addresses.count ?? 0 {
      fetch.location = nil
      fetch.missingSince = now
      fetch.nextLookupAt = now + fetch.pause
    }
    fetches[name] = fetch.attempts.isEmpty ? nil : fetch
  }

  /// The files to ask the rack scheduler about now.
  package mutating func takeWanted(at now: Instant) -> [DataName] {
    var missingNames: [DataName] = []
    for (name, fetch) in fetches where fetch.isWanted && fetch.nextLookupAt <= now {
      fetches[name]?.nextLookupAt = now + fetch.pause
      fetches[name]?.pause = min(fetch.pause + fetch.pause, Self.longestPause)
      missingNames.append(name)
    }
    return missingNames
  }

  /// Asks about all files again, because a new session won't answer old requests.
  package mutating func askAgain(at now: Instant) {
    for name in fetches.keys where fetches[name]?.isWanted == true { fetches[name]?.nextLookupAt = now }
  }

  package struct GivenUp: Sendable {
    package let spawn: AgentEffect.Spawn
    package let reason: FailureReason
    package let message: String
    package let missingInputs: [String]
  }

  /// Removes and returns the launches whose inputs are on no node, or can't be fetched.
  package mutating func takeAbandonedLaunches(at now: Instant, after wait: TimeSpan) -> [GivenUp] {
    var abandonedLaunches: [GivenUp] = []
    for (name, fetch) in fetches where fetch.isWanted {
      guard fetch.failures >= Self.failuresMax || now >= fetch.missingSince + wait else { continue }
      let reason = fetch.failures > 0 ? FailureReason.dataUnavailable : .dataMissing
      var message =
        fetch.failures > 0
        ? "The input \(name) couldn't be fetched. The last try was from \(fetch.problem)."
        : name.isUpload
          ? Self.missingUploadMessage
          : "The input \(name) isn't on any node that is up. \(Self.missingInputAdvice)"
      if name.isObject { message = "An input couldn't be fetched: \(fetch.problem)." }
      if !fetch.storageProblem.isEmpty {
        message += " The object storage couldn't be searched: \(fetch.storageProblem)."
      }
      for attempt in fetch.attempts {
        let paths = missingOutputs(for: attempt, first: name)
        if let spawn = remove(attempt) {
          abandonedLaunches.append(
            GivenUp(spawn: spawn, reason: reason, message: message, missingInputs: paths)
          )
        }
      }
    }
    return abandonedLaunches
  }

  /// The paths of the inputs from a launch's own job that have no address. Empty: `first` is from elsewhere.
  ///
  /// The list takes the room of the output in a result. The next attempt reports the rest.
  private func missingOutputs(for attempt: AttemptID, first: DataName) -> [String] {
    guard let waiting = waitingSpawns[attempt], first.set == waiting.spawn.fileID.text else { return [] }
    var bytes = 0
    return waiting.missing.filter { $0.set == first.set && fetches[$0]?.isWanted == true }.map(\.path)
      .sorted()
      .filter { path in
        bytes += path.utf8.count + 4
        return bytes <= 2 * Limits.tail
      }
  }

  /// Uploaded files are deleted some time after the end of their job, which users can still retry.
  private static let missingUploadMessage =
    "The files from --upload or --stdin aren't on any node that is up. Submit the job again to send them."
  private static let missingInputAdvice =
    "Check that a job of yours or a shared directory has this file, and that it wasn't deleted and hasn't expired. "
    + "A node with a full disk also removes the files of its largest user."

  /// The time of the next request to the rack scheduler.
  package var nextQuestion: Instant? { fetches.values.lazy.filter(\.isWanted).map(\.nextLookupAt).min() }

  /// The time at which the next launch is given up.
  package func nextDeadline(after wait: TimeSpan) -> Instant? {
    fetches.values.lazy.filter(\.isWanted).map { $0.missingSince + wait }.min()
  }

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
