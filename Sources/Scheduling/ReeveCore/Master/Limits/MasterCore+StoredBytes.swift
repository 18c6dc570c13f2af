import ReeveModel

// The limit for the memory that a user takes in the master.
extension MasterCore {
  /// Finished jobs are free up to this fraction of the limit. Beyond it, they count until they are archived.
  private static let historyDivisor = 8
  /// Values and retries may exceed the limit by this fraction, so that admitted jobs can end.
  private static let overdraftDivisor = 8

  /// The jobs that a user pays for.
  private func jobBytes(of user: String) -> StoredBytes {
    var bytes =
      cluster.state.jobs.users[name: user].map { cluster.state.jobs.users[$0].stored } ?? StoredBytes()
    bytes.finished += cluster.archive.payers.balances[user] ?? 0
    return bytes
  }

  /// The bytes that count towards a user's limit. Demands, schedules and secrets count as unfinished.
  func storedBytes(of user: String) -> StoredBytes {
    var bytes = jobBytes(of: user)
    let free = (cluster.state.limits.storedBytesMax(of: user) ?? .max) / Self.historyDivisor
    bytes.finished = max(0, bytes.finished - free)
    bytes.unfinished += cluster.state.schedules.bytesByUser[user] ?? 0
    for number in cluster.state.frameworks.live
    where frameworks[number].demandBytes > 0 && cluster.state.frameworks[number].info.user == user {
      bytes.unfinished += frameworks[number].demandBytes
    }
    for record in cluster.state.credentials.secrets(of: user) {
      bytes.unfinished += record.secret?.ciphertext.count ?? 0
    }
    return bytes
  }

  /// The users whose finished jobs count. They keep half of the free amount, so that jobs move in batches.
  func finishedBytesToKeep() -> [String: Int] {
    guard !cluster.state.limits.records.isEmpty else { return [:] }
    let least = Int(cluster.state.limits.lowestStoredBytes) / Self.historyDivisor
    var bytesByUser: [String: Int] = [:]
    for user in cluster.state.jobs.users.names(withFinishedBytesAbove: least)
      + cluster.archive.payers.balances.keys
    {
      let free = (cluster.state.limits.storedBytesMax(of: user) ?? .max) / Self.historyDivisor
      if jobBytes(of: user).finished > free { bytesByUser[user] = free / 2 }
    }
    return bytesByUser
  }

  /// Holds back the offers of users whose finished jobs take half of the room for new ones (backpressure).
  mutating func paceFrameworks() {
    guard frameworks.hasOthers else { return }
    for number in state.frameworks.live where number != .batch {
      let awaitsArchive = awaitsArchive(state.frameworks[number].info.user)
      guard frameworks[number].awaitsArchive != awaitsArchive else { continue }
      frameworks[number].awaitsArchive = awaitsArchive
      allocator.noteChange()
    }
  }

  private func awaitsArchive(_ user: String) -> Bool {
    guard let limit = state.limits.storedBytesMax(of: user) else { return false }
    let bytes = jobBytes(of: user)
    let counted = max(0, bytes.finished - limit / Self.historyDivisor)
    let pinned = min(counted, cluster.archive.payers.pinnedBytes[user] ?? 0)
    let moving = counted - pinned
    return moving > 0 && 2 * moving > limit - bytes.unfinished - pinned
  }

  /// Admits more memory. If only jobs on their way to the archive are in the way, the client can try again.
  ///
  /// `reopenedBytes` is the size of the finished jobs that run again.
  func admit(bytes: @autoclosure () -> Int, reopening reopenedBytes: Int = 0, of user: String) throws(Refusal)
  {
    guard let limit = cluster.state.limits.storedBytesMax(of: user) else { return }
    let added = bytes() + reopenedBytes
    guard added > 0 else { return }
    let stored = storedBytes(of: user)
    let finished = max(0, stored.finished - reopenedBytes)
    guard stored.unfinished + finished + added > limit else { return }
    let lasting = stored.unfinished + min(finished, cluster.archive.payers.pinnedBytes[user] ?? 0)
    let problem = "is limited to \(Amounts.size(Int64(limit))) of the master's memory"
    guard lasting + added <= limit else {
      throw Refusal(
        limit: "max-stored",
        of: user,
        field: "",
        "\(problem), has \(Amounts.size(Int64(lasting))), and requests \(Amounts.size(Int64(added))) more",
        advice: added > limit
          ? "use arrays or smaller jobs"
          : (state.schedules.bytesByUser[user] == nil ? "" : "remove schedules, ")
            + "wait for jobs to end, close open jobs, acknowledge the results of frameworks"
      )
    }
    // A retry would wait forever for the dependencies that it brings back itself.
    guard reopenedBytes == 0 else { return }
    var refusal = Refusal(
      .rateLimited,
      "user \(user.quoted) \(problem), and finished jobs are still moving to the archive",
      hint: "try again in some seconds"
    )
    refusal.retryMillis = 1_000
    throw refusal
  }

  /// Fails a task if its user has no room for its values or its retry.
  ///
  /// `admitted` collects each user's files that aren't committed yet, because one report can exceed any limit.
  /// - Returns: whether the result may be kept as it is.
  func admit(_ end: inout TaskEnd, after admitted: inout [String: OutputTable]) -> Bool {
    guard let job = cluster.state.active[end.task]?.job else { return true }
    let user = cluster.state.jobs[job].spec.user
    guard let limit = cluster.state.limits.storedBytesMax(of: user) else { return true }
    let bytes = jobBytes(of: user)
    let pinned = min(
      max(0, bytes.finished - limit / Self.historyDivisor),
      cluster.archive.payers.pinnedBytes[user] ?? 0
    )
    guard
      bytes.unfinished + pinned + (admitted[user]?.storedBytes ?? 0) > limit + limit / Self.overdraftDivisor
    else {
      if let outputs = end.detail?.outputs, !outputs.files.isEmpty {
        let extent = cluster.state.jobs.outputExtent(of: end.task)
        admitted[user, default: OutputTable()].set(outputs.only([]), of: end.task, in: job, extent: extent)
      }
      return true
    }
    var detail = end.detail ?? TaskEnd.Detail()
    let effect = end.reason == .none ? "The task's files and values aren't kept" : "The task isn't retried"
    if end.reason == .none {
      let taskIndex = cluster.state.jobs[job].taskIndex(end.task)
      guard !cluster.state.referencedOutputs(detail.outputs, of: taskIndex, in: job).isEmpty else {
        return true
      }
      end.reason = .dataMissing
      detail.outputs = TaskOutputs()
    }
    detail.message =
      "\(effect), because user \(user.quoted) is above the limit of \(Amounts.size(Int64(limit))) in the master. "
      + "An operator can raise it with `reeve users set \(user.shellWord) --max-stored`."
    end.detail = detail
    return false
  }

  /// Computes the sizes of all jobs again.
  func storedBytesViolations() -> [String] {
    let state = cluster.state
    let jobs = cluster.state.jobs
    var parts: [(JobNumber, Int)] = jobs.jobs.map { ($0.number, $0.definitionBytes) }
    parts += state.outputs.blocks.map { (jobs.job(of: $0.extent.tasks.first), $0.storedBytes) }
    parts += state.outputs.rows.map { (jobs.job(of: $0.key), $0.value.storedBytes) }
    parts += state.retryStates.map { (jobs.job(of: $0.key), $0.value.storedBytes) }
    parts += state.pinnedVersions.flatMap { $0.value.parts(of: $0.key) }.map { ($0.job, $0.storedBytes) }
    parts += state.resizedTemplates.rows.map {
      (jobs.job(of: $0.number), state.templates[$0.number.index].resizedBytes)
    }
    var sums: [UserNumber: StoredBytes] = [:]
    for (part, bytes) in parts {
      let size = jobs.isOver(part) ? StoredBytes(finished: bytes) : StoredBytes(unfinished: bytes)
      sums[jobs.user(of: part), default: StoredBytes()].add(size)
    }
    let miscounted = jobs.users.all.filter { jobs.users[$0].stored != sums[$0] ?? StoredBytes() }
    return miscounted.map { "\(jobs.users[$0]) has \(sums[$0] ?? StoredBytes())" }
      + cluster.archive.payers.violations(in: jobs)
  }
}
