import Foundation
import GRPCCore
import Logging
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire

/// Removes the files of finished jobs when they expire.
///
/// The master knows when a job has ended, and which data unfinished tasks need. Without its answer, nothing expires.
struct FileCleaner: Sendable {
  private let sandboxes: Sandboxes
  private let store: DataStore
  private let membership: AgentMembership
  /// The node's number. `nil`: no master of its cluster has answered yet.
  private let node: LatestValue<NodeNumber>
  /// The node's directory.
  private let directory: NodeDirectory
  private let health: HealthOptions
  private let log: Logger
  private let post: @Sendable (AgentEvent) -> Void

  /// The interval between two looks at the groups.
  private static let checkInterval = TimeSpan.seconds(10)
  /// The interval between two questions to the master, if no files expire.
  private static let questionInterval = TimeSpan.seconds(3_600)
  /// Uploaded files stay for this time after their last use.
  private static let uploadRetention = TimeSpan.seconds(30 * 86_400)
  /// The maximum number of jobs per question.
  private static let jobsMax = 5_000

  init(
    _ sandboxes: Sandboxes,
    _ store: DataStore,
    _ options: AgentOptions,
    node: LatestValue<NodeNumber>,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) {
    self.sandboxes = sandboxes
    self.store = store
    membership = options.membership
    self.node = node
    directory = NodeDirectory(options.data)
    health = options.health
    self.log = log
    self.post = post
  }

  private var archive: AttemptArchive { sandboxes.archive }

  /// Unlike a `BootClock`, this follows a clock that is set back. Otherwise all files would stay old.
  private var now: Now { Now(boot: BootClock.boot(), wall: WallTime(Date())) }

  /// Removes files until cancelled.
  @concurrent func runUntilCancelled() async {
    await withTaskExecutorPreference(FileThreads.shared) { await clean() }
  }

  @concurrent private func clean() async {
    var retention = FileRetention()
    var nextQuestion = now.boot
    var isAnswered = true
    while !Task.isCancelled {
      let now = now
      archive.closeGroups(after: retention.groupSpan)
      do {
        if node.value != nil, nextQuestion <= now.boot {
          let needs = try await removeExpiredData()
          try await removeUploads(unusedFor: Self.uploadRetention)
          store.removeOldParts()
          retention.keep(for: needs.keptFor)
          nextQuestion = now.boot + min(Self.questionInterval, .microseconds(needs.keptFor.microseconds / 2))
        }
        for group in retention.expired(archive.groups, at: now) {
          if try await !remove(group, &retention) { retention.retain(group, at: now.boot) }
        }
        isAnswered = true
      } catch {
        if isAnswered { log.info("file cleanup postponed", metadata: ["reason": "\(error)"]) }
        isAnswered = false
      }
      archive.emptyTrash()
      let pause = retention.keptFor == nil ? .seconds(1) : min(Self.checkInterval, retention.groupSpan)
      do { try await Task.sleep(pause) } catch { return }
    }
  }

  /// Removes an expired group, except the files of jobs that ended later.
  /// - Returns: Whether nothing is left.
  private func remove(_ group: FileGroup, _ retention: inout FileRetention) async throws -> Bool {
    let jobs = archive.jobs(in: group)
    let needs = try await ask(Array(jobs), withInputs: false)
    retention.keep(for: needs.keptFor)
    let neededJobs = Set(needs.unfinished + needs.recent)
    log.info(
      "expired files removed",
      metadata: ["jobs": "\(jobs.count - neededJobs.count)", "kept_jobs": "\(neededJobs.count)"]
    )
    return archive.remove(group, except: neededJobs)
  }

  /// Whether a new file would leave the reserve free.
  func hasRoom(for bytes: Int64) -> Bool {
    guard let room = try? directory.room(), room.total > 0 else { return true }
    return room.available >= health.reserve(of: room) + UInt64(clamping: bytes)
  }

  // MARK: Data

  /// Removes the published data of jobs whose files have expired.
  /// - Returns: The master's answer.
  /// - Throws: An error if no master answers.
  private func removeExpiredData() async throws -> FileNeeds {
    let sets = store.writtenSets
    let needs = try await ask(sets.map(\.job), withInputs: true)
    // The age of unknown jobs isn't known either. Their data is only removed to make room.
    let neededJobs = Set(needs.unfinished + needs.recent + needs.inputs + needs.unknown)
    remove(sets.filter { !neededJobs.contains($0.job) }.flatMap(\.names))
    return needs
  }

  /// Removes uploaded files that nobody has used for a time, unless unfinished tasks need them.
  private func removeUploads(unusedFor time: TimeSpan) async throws {
    let unusedUploads = Set(store.uploads(unusedFor: time))
    guard !unusedUploads.isEmpty else { return }
    let neededUploads = Set(try await ask(unusedUploads.map { JobID($0.set) }, withInputs: true).inputs)
    // A client may have sent the same files again meanwhile.
    let unused = store.uploads(unusedFor: time).filter(unusedUploads.contains)
    remove(unused.filter { !neededUploads.contains(JobID($0.set)) })
  }

  private func remove(_ names: [DataName]) {
    guard !names.isEmpty else { return }
    log.info("data removed", metadata: ["files": "\(names.count)"])
    store.drop(names)
    post(.dataLost(names))
  }

  /// Asks the master which jobs need their files, in several parts if there are many.
  func ask(_ jobs: [JobID], withInputs: Bool, within limit: TimeSpan = .seconds(10)) async throws -> FileNeeds
  {
    // The master of another cluster would know none of the jobs.
    guard node.value != nil else {
      throw RPCError(code: .unavailable, message: "the node isn't registered yet")
    }
    // Directories with other names belong to no job.
    var remainingJobs = jobs.filter { (try? $0.validate(field: "")) != nil }[...]
    var needs = FileNeeds(keptFor: .zero)
    repeat {
      var request = Reeve_V1_FindFileNeedsRequest()
      request.jobs = remainingJobs.prefix(Self.jobsMax).map(\.text)
      request.inputs = withInputs
      let part = try await ask(request, within: limit)
      needs.keptFor = part.keptFor
      needs.hasSeveralUsers = part.hasSeveralUsers
      needs.unfinished += part.unfinished
      needs.recent += part.recent
      needs.inputs += part.inputs
      needs.unknown += part.unknown
      remainingJobs = remainingJobs.dropFirst(Self.jobsMax)
    } while !remainingJobs.isEmpty
    sandboxes.keptFor.value = needs.keptFor
    return needs
  }

  private func ask(_ request: Reeve_V1_FindFileNeedsRequest, within limit: TimeSpan) async throws -> FileNeeds
  {
    try await membership.directory.call(within: limit) { directory in
      var options = callOptions
      options.timeout = .microseconds(limit.microseconds)
      return try FileNeeds(wire: try await directory.findFileNeeds(request, options: options))
    }
  }
}

// Deletes files at once, for users.
extension FileCleaner {
  /// Deletes the output, the files and the data of a job.
  /// - Returns: Whether there was anything.
  func delete(_ job: JobID) -> Bool {
    let data = store.writtenSets.first { $0.job == job }?.names ?? []
    remove(data)
    return archive.remove(job) || !data.isEmpty
  }
}
