import Foundation
import ReeveRuntime
import Synchronization

/// Runs calls that touch a path that a user has chosen. Its file system may never answer.
///
/// A blocked call can't be interrupted, so it keeps its thread. The caller stops waiting at a deadline, or
/// when it is cancelled. Limits keep one directory or one user from taking all threads.
final class PathThreads: Sendable {
  /// The file system hasn't answered in time.
  struct Timeout: Error, CustomStringConvertible {
    let path: String
    var description: String { "the file system of \(path) doesn't answer" }
  }

  private struct Call {
    let number: UInt64
    let directory: UserDirectory
    let body: @Sendable () -> Void
  }

  private struct UserDirectory: Hashable {
    var user: String
    var path: Substring
  }

  private struct State {
    var waiting: [Call] = []
    /// One entry for each running call.
    var busy: [UserDirectory] = []

    /// Takes the first waiting call that the limits allow.
    mutating func takeNext() -> Call? {
      let index = waiting.firstIndex { call in
        busy.count { $0 == call.directory } < perDirectoryMax
          && busy.count { $0.user == call.directory.user } < perUserMax
      }
      guard let index else { return nil }
      busy.append(waiting[index].directory)
      return waiting.remove(at: index)
    }
  }

  static let shared = PathThreads()
  /// Enough for a busy file server.
  static let usualDeadline = Duration.seconds(10)
  private static let perDirectoryMax = 2
  private static let perUserMax = 64

  private let state = Mutex(State())
  private let numbers = SequenceGenerator()

  /// Runs `body` on a thread of its own.
  /// - Parameters:
  ///   - path: The file that it touches.
  ///   - user: The name of the user that has chosen the path.
  ///   - deadline: The longest wait.
  ///   - body: The call. It may still run after this function has thrown.
  /// - Returns: The result of `body`.
  /// - Throws: `Timeout`, `CancellationError`, or the error of `body`.
  func run<Value: Sendable>(
    on path: String,
    of user: String,
    within deadline: Duration = usualDeadline,
    _ body: @escaping @Sendable () throws -> Value
  ) async throws -> Value {
    let result = Promise<Result<Value, any Error>>()
    let number = numbers.next()
    let directory = UserDirectory(user: user, path: path[..<(path.lastIndex(of: "/") ?? path.endIndex)])
    let first = state.withLock { state in
      state.waiting.append(
        Call(number: number, directory: directory) { result.fulfill(Result(catching: body)) }
      )
      return state.takeNext()
    }
    if let first { Thread.detachNewThread { [self] in work(from: first) } }
    let timer = Task {
      try await Task.sleep(for: deadline)
      result.fulfill(.failure(Timeout(path: path)))
    }
    defer {
      timer.cancel()
      state.withLock { $0.waiting.removeAll { $0.number == number } }
    }
    return try await withTaskCancellationHandler {
      try await result.value.get()
    } onCancel: {
      result.fulfill(.failure(CancellationError()))
    }
  }

  private func work(from first: Call) {
    var next: Call? = first
    while let call = next {
      call.body()
      next = state.withLock { state in
        if let index = state.busy.firstIndex(of: call.directory) { state.busy.remove(at: index) }
        return state.takeNext()
      }
    }
  }
}
