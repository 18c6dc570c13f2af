import Foundation
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import Synchronization

/// Runs the scans and the reads of a shared directory on threads of their own, because its file system may hang.
final class NodeDataSet: Sendable {
  private struct State {
    /// The last progress of each running call.
    var calls: [UInt64: ContinuousClock.Instant] = [:]
    /// The inputs that are being hashed for tasks, and the errors of those that have failed.
    var hashing: Set<String> = []
    var failures: [String: (error: DataError, until: ContinuousClock.Instant)] = [:]
    var lastHashed: [String: (path: String, stamp: UInt64)] = [:]
  }

  let directory: SharedDirectory
  let scanner: DataSetScanner
  private let state = Mutex(State())
  private let numbers = SequenceGenerator()

  /// Files below this size are hashed when a task names them, so that its result can be reused.
  static let smallBytes: Int64 = 64 << 20
  /// More readers would only slow each other down.
  private static let hashingMax = 4
  /// All waiting tasks ask again within this time.
  private static let failureStay = Duration.seconds(3)

  init(_ directory: SharedDirectory) { (self.directory, scanner) = (directory, DataSetScanner(directory)) }

  /// Runs `body` on a thread. While an earlier call hangs, it fails at once.
  func access<Value: Sendable>(_ body: @escaping @Sendable (SharedDirectory) throws -> Value) async throws
    -> Value
  {
    let (timeout, number) = (PathThreads.Timeout(path: directory.path), numbers.next())
    let oldest = state.withLock { $0.calls.values.min() }
    if let oldest, oldest + PathThreads.usualDeadline < .now { throw timeout }
    do {
      return try await PathThreads.shared.run(on: "\(number)", of: directory.path) { [self] in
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
    return try await access { [self] directory in
      let start = ContinuousClock.now
      let probes = directory.probe(directories)
      guard var files = directory.list(input, before: start + .seconds(8)) else { return (nil, probes) }
      guard directory.probe(directories).elementsEqual(probes, by: { $0.identity == $1.identity }) else {
        throw DataError(.damaged, "a directory was replaced while it was listed")
      }
      if !user.isEmpty, let account = accounts.reader(for: user) {
        files = directory.restrict(files, to: account)
      }
      let isHashing = state.withLock { $0.hashing.contains(input) }
      for (i, file) in files.enumerated() where file.checksum == nil && file.problem.isEmpty && !isHashing {
        guard file.size < Self.smallBytes, .now < start + .milliseconds(500) else { continue }
        // The permission was for this stamp.
        if let hashed = try? directory.hash(file.path), hashed.stamp == file.stamp { files[i] = hashed }
      }
      let paths = files.filter { $0.checksum == nil && $0.problem.isEmpty }.map(\.path)
      if hashing, !paths.isEmpty { hash(paths, of: input) }
      if paths.isEmpty { state.withLock { $0.lastHashed[input] = nil } }
      return (files, probes)
    }
  }

  private func hash(_ paths: [String], of input: String) {
    guard state.withLock({ $0.hashing.count < Self.hashingMax && $0.hashing.insert(input).inserted }) else {
      return
    }
    Thread.detachNewThread { [self] in
      let number = numbers.next()
      func noteProgress() { state.withLock { $0.calls[number] = .now } }
      do throws(DataError) {
        for path in paths {
          noteProgress()
          let stamp = try directory.hash(path, onProgress: noteProgress).stamp
          // Otherwise tasks would wait forever for a file that changes between any two of their questions.
          let isRepeated = state.withLock {
            $0.lastHashed[input].map { $0.path == path && $0.stamp != stamp }
          }
          if path == paths.last { state.withLock { $0.lastHashed[input] = (path, stamp) } }
          if isRepeated == true { throw DataError(.damaged, "\(path.quoted) keeps changing") }
        }
      } catch { state.withLock { $0.failures[input] = (error, .now + Self.failureStay) } }
      state.withLock { state in
        state.calls[number] = nil
        state.hashing.remove(input)
        if state.lastHashed.count + state.failures.count > Limits.dataNames {
          (state.lastHashed, state.failures) = ([:], [:])
        }
      }
    }
  }
}
