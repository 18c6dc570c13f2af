import Foundation
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import Synchronization

/// Runs the scans and the reads of a shared directory on threads of their own, because its file system may hang.
final class NodeDataSet: Sendable {
  /// The last request for the checksums of an input.
  private struct Demand {
    var user: String
    var time = ContinuousClock.now

    var isActive: Bool { .now < time + NodeDataSet.pauseAfter }
  }

  private struct State {
    /// The last progress of each running call.
    var calls: [UInt64: ContinuousClock.Instant] = [:]
    /// The inputs that are being hashed for tasks, and the errors of those that have failed.
    var hashing: [String: Demand] = [:]
    var failures: [String: (error: DataError, until: ContinuousClock.Instant)] = [:]
    var lastHashed: [String: (path: String, stamp: UInt64)] = [:]
  }

  let directory: SharedDirectory
  let scanner: DataSetScanner
  private let state = Mutex(State())
  private let numbers = SequenceGenerator()

  /// Files below this size are hashed when a task names them, so that its result can be reused.
  static let smallBytes: Int64 = 64 << 20
  /// More readers of one user would only slow each other down.
  private static let hashingPerUserMax = 4
  /// A waiting task asks twice per second, so hashing pauses soon after its cancellation.
  private static let pauseAfter = Duration.seconds(3)
  /// Hashing keeps its progress for this time, because a node that hangs delays the requests.
  private static let stopAfter = Duration.seconds(60)
  /// All waiting tasks ask again within this time.
  private static let failureStay = Duration.seconds(3)

  init(_ directory: SharedDirectory) {
    self.directory = directory
    scanner = DataSetScanner(directory)
  }

  /// Runs `body` on one of the threads for `user`. While an earlier call hangs, it fails at once.
  func access<Value: Sendable>(
    for user: String = "",
    _ body: @escaping @Sendable (SharedDirectory) throws -> Value
  ) async throws
    -> Value
  {
    let timeout = PathThreads.Timeout(path: directory.path)
    let number = numbers.next()
    let oldest = state.withLock { $0.calls.values.min() }
    if let oldest, oldest + PathThreads.usualDeadline < .now { throw timeout }
    do {
      return try await PathThreads.shared.run(on: "\(number)", of: "\(user):\(directory.path)") { [self] in
        state.withLock { $0.calls[number] = .now }
        defer { state.withLock { $0.calls[number] = nil } }
        guard directory.exists else {
          throw DataError(.missing, "\(directory.path.quoted) isn't a directory")
        }
        return try body(directory)
      }
    } catch is PathThreads.Timeout { throw timeout }
  }

  /// Lists the files of an input. With `hashing`, a later call has the checksums that this one lacks.
  ///
  /// Other nodes fetch only the files that this list permits to `user`. Empty: no task is going to read them.
  /// - Returns: the files, or `nil` if they are too many, and the probes of `directories`.
  func list(
    _ input: String,
    probing directories: [String],
    hashing: Bool,
    for user: String,
    among accounts: TaskAccounts
  ) async throws -> (
    files: [SharedFile]?, probes: [DirectoryProbe]
  ) {
    if hashing, let failure = state.withLock({ $0.failures[input] }), .now < failure.until {
      throw failure.error
    }
    return try await access(for: user) { [self] directory in
      let start = ContinuousClock.now
      let probes = directory.probe(directories)
      guard var files = directory.list(input, before: start + .seconds(8)) else { return (nil, probes) }
      guard directory.probe(directories).elementsEqual(probes, by: { $0.identity == $1.identity }) else {
        throw DataError(.damaged, "a directory was replaced while it was listed")
      }
      if !user.isEmpty, let account = accounts.reader(for: user) {
        files = directory.restrict(files, to: account)
      }
      let isHashing = state.withLock { $0.hashing[input] != nil }
      for (i, file) in files.enumerated() where file.checksum == nil && file.problem.isEmpty && !isHashing {
        guard file.size < Self.smallBytes, .now < start + .milliseconds(500) else { continue }
        // The permission was for this stamp.
        if let hashed = try? directory.hash(file.path), hashed.stamp == file.stamp { files[i] = hashed }
      }
      let paths = files.filter { $0.checksum == nil && $0.problem.isEmpty }.map(\.path)
      if hashing, !paths.isEmpty { hash(paths, of: input, for: user) }
      if paths.isEmpty { state.withLock { $0.lastHashed[input] = nil } }
      return (files, probes)
    }
  }

  /// Renews the demand for an input, if the user's budget allows that.
  /// - Returns: whether no thread hashes the input yet.
  private func demand(_ input: String, for user: String) -> Bool {
    state.withLock { state in
      if state.hashing[input]?.isActive == true {
        state.hashing[input]?.time = .now
        return false
      }
      let count = state.hashing.values.count { $0.user == user && $0.isActive }
      return count < Self.hashingPerUserMax
        && state.hashing.updateValue(Demand(user: user), forKey: input) == nil
    }
  }

  /// Waits while no task needs an input. `number` is that of the call, which doesn't hang meanwhile.
  /// - Returns: `false` if the demand hasn't returned.
  private func awaitDemand(for input: String, in number: UInt64) -> Bool {
    while true {
      let demand = state.withLock { state in
        state.calls[number] = .now
        return state.hashing[input]
      }
      guard let demand, .now < demand.time + Self.stopAfter else { return false }
      if demand.isActive { return true }
      Thread.sleep(forTimeInterval: 0.2)
    }
  }

  private func hash(_ paths: [String], of input: String, for user: String) {
    guard demand(input, for: user) else { return }
    Thread.detachNewThread { [self] in
      let number = numbers.next()
      var isStopped = false
      do throws(DataError) {
        for path in paths where awaitDemand(for: input, in: number) {
          let stamp = try directory.hash(path) {
            isStopped = !awaitDemand(for: input, in: number)
            return isStopped
          }.stamp
          // Otherwise tasks would wait forever for a file that changes between any two of their questions.
          let isRepeated = state.withLock {
            $0.lastHashed[input].map { $0.path == path && $0.stamp != stamp }
          }
          if path == paths.last { state.withLock { $0.lastHashed[input] = (path, stamp) } }
          if isRepeated == true { throw DataError(.damaged, "\(path.quoted) keeps changing") }
        }
      } catch {
        if !isStopped { state.withLock { $0.failures[input] = (error, .now + Self.failureStay) } }
      }
      state.withLock { state in
        state.calls[number] = nil
        state.hashing[input] = nil
        if state.lastHashed.count + state.failures.count > Limits.dataNames {
          state.lastHashed = [:]
          state.failures = [:]
        }
      }
    }
  }
}
