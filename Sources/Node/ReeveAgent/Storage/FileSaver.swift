import Foundation
import Logging
import ReeveCloud
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveStorage
import Synchronization

/// Copies the data, the output and the sandboxes of ended attempts to the object storage.
///
/// Data is copied at once, because other tasks depend on it. Attempts are collected for a while, so that
/// those of a job need only a few requests.
final class FileSaver: FileKeeping {
  private struct State {
    /// The pass that is under way, with the jobs that it copies.
    var pass: (task: Task<Void, Never>, jobs: Set<JobID>, since: ContinuousClock.Instant)?
    /// The error of the last pass. Empty: it had none.
    var problem = ""
    var failures = 0
    var hasSeenMarker = false
  }

  let location: S3Location
  private let s3: S3Client
  private let fence: FencingRecord
  private let node: String
  private let unsavedFiles: UnsavedFiles
  private let state = Mutex(State())
  /// Requests for a pass. `true`: it includes attempts.
  private let passRequests = Outbox<Bool>()
  private let log: Logger

  /// The interval between two batches of a job, unless a flush needs one earlier.
  private static let batchInterval = Duration.seconds(30)
  private static let pauseAfterFailure = Duration.seconds(1)
  /// The number of jobs or files that are copied at the same time.
  private static let copiesMax = 4

  /// - Returns: `nil` if the agent has no object storage.
  /// - Throws: an error if the list of unsaved files can't be opened.
  init?(_ options: AgentOptions, fence: FencingRecord, log: Logger) throws {
    guard let storage = options.storage else { return nil }
    location = try S3Location(storage)
    unsavedFiles = try UnsavedFiles(directory: options.data)
    s3 = options.s3
    node = options.membership.node
    self.fence = fence
    self.log = log
  }

  /// `nil`: the node hasn't met a master yet, and has no files.
  var storage: JobStorage? { fence.cluster.map { JobStorage(location, of: "\($0)", with: s3) } }

  func add(_ attempt: ArchivedAttempt, ended: WallTime, isSilent: Bool) {
    unsavedFiles.add(.attempt(attempt, ended))
  }

  func add(_ names: [DataName]) {
    for name in names { unsavedFiles.add(.data(name)) }
    passRequests.post(false)
  }

  /// Copies all files that were added so far, without waiting for more.
  /// - Returns: whether they are stored. `false` after an error, or if the caller is cancelled.
  @concurrent func flush() async -> Bool {
    guard let last = unsavedFiles.serials?.upperBound else { return true }
    let failures = state.withLock { $0.failures }
    passRequests.post(true)
    while let first = unsavedFiles.serials?.lowerBound, first <= last {
      guard state.withLock({ $0.failures }) == failures else { return false }
      do { try await Task.sleep(for: .milliseconds(20)) } catch { return false }
    }
    return true
  }

  /// Says why a flush hasn't succeeded.
  var problem: String {
    state.withLock { state in
      guard state.problem.isEmpty else { return state.problem }
      let seconds = state.pass.map { (.now - $0.since).components.seconds } ?? 0
      return "the copy to \(location) has taken \(Quantity.text(.seconds(seconds))) so far"
    }
  }

  @concurrent func forget(_ job: JobID) async {
    unsavedFiles.remove { $0.item.job == job }
    guard let pass = state.withLock({ $0.pass }), pass.jobs.contains(job) else { return }
    pass.task.cancel()
    await pass.task.value
    passRequests.post(true)
  }

  /// Copies files until cancelled.
  @concurrent func runUntilCancelled(from sandboxes: Sandboxes, _ store: DataStore) async {
    let clock = Task {
      repeat { passRequests.post(true) } while (try? await Task.sleep(for: Self.batchInterval)) != nil
    }
    defer { clock.cancel() }
    while let request = await passRequests.next() {
      guard let storage else { continue }
      let copier = FileCopier(node: node, sandboxes: sandboxes, store: store, storage: storage)
      guard let pass = startPass(withAttempts: request.contains(true), copier) else { continue }
      await withTaskCancellationHandler(operation: { await pass.value }, onCancel: { pass.cancel() })
      let hasFailed = state.withLock { state in
        state.pass = nil
        return !state.problem.isEmpty
      }
      if hasFailed { try? await Task.sleep(for: Self.pauseAfterFailure) }
    }
  }

  /// - Returns: `nil` if there is nothing to copy.
  private func startPass(withAttempts: Bool, _ copier: FileCopier) -> Task<Void, Never>? {
    // The lock makes sure that `forget` either removes items first, or sees the pass.
    state.withLock { state in
      let items = unsavedFiles.items.filter { withAttempts || $0.item.data != nil }
      guard !items.isEmpty else { return nil }
      let task = Task(name: "save files", executorPreference: FileThreads.shared) {
        await self.run(items, copier)
      }
      state.pass = (task, Set(items.map(\.item.job)), .now)
      return task
    }
  }

  @concurrent private func run(_ items: [UnsavedFiles.Numbered], _ copier: FileCopier) async {
    let savedSerials = SavedSerials()
    var problem = ""
    do { try await copy(items, copier, savedSerials) } catch { problem = Task.isCancelled ? "" : "\(error)" }
    let serials = savedSerials.all.withLock { $0 }
    unsavedFiles.remove { serials.contains($0.serial) }
    let before = state.withLock { state in
      if !problem.isEmpty { state.failures += 1 }
      return exchange(&state.problem, with: problem)
    }
    if before.isEmpty, !problem.isEmpty {
      log.warning("files not copied to object storage", metadata: ["reason": "\(problem)"])
    } else if !before.isEmpty, problem.isEmpty, !Task.isCancelled {
      log.info("object storage recovered")
    }
  }

  private final class SavedSerials: Sendable {
    let all = Mutex<Set<Int>>([])
  }

  @concurrent private func copy(
    _ items: [UnsavedFiles.Numbered],
    _ copier: FileCopier,
    _ savedSerials: SavedSerials
  )
    async throws
  {
    if !state.withLock({ $0.hasSeenMarker }) {
      try await copier.storage.checkMarker()
      state.withLock { $0.hasSeenMarker = true }
    }
    // A large or failing file must not hold the output back.
    async let data: Void = copyData(items, copier, savedSerials)
    var failure: (any Error)?
    do { try await copyAttempts(items, copier, savedSerials) } catch { failure = error }
    try await data
    if let failure { throw failure }
  }

  @concurrent private func copyData(
    _ items: [UnsavedFiles.Numbered],
    _ copier: FileCopier,
    _ savedSerials: SavedSerials
  ) async throws {
    try await items.filter { $0.item.data != nil }.concurrentMap(atMost: Self.copiesMax) { entry in
      if let name = entry.item.data { try await copier.save(name) }
      savedSerials.all.withLock { _ = $0.insert(entry.serial) }
    }
  }

  @concurrent private func copyAttempts(
    _ items: [UnsavedFiles.Numbered],
    _ copier: FileCopier,
    _ savedSerials: SavedSerials
  ) async throws {
    let jobs = Dictionary(grouping: items.filter { $0.item.data == nil }, by: \.item.job)
    try await Array(jobs).concurrentMap(atMost: Self.copiesMax) { job in
      var remainingAttempts = job.value[...]
      while !remainingAttempts.isEmpty {
        let count = try await copier.saveBatch(from: remainingAttempts.lazy.map(\.item), of: job.key)
        savedSerials.all.withLock { $0.formUnion(remainingAttempts.prefix(count).map(\.serial)) }
        remainingAttempts = remainingAttempts.dropFirst(count)
      }
    }
  }
}

extension UnsavedFiles.Item {
  fileprivate var data: DataName? { if case .data(let name) = self { name } else { nil } }
}
