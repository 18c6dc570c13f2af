import Foundation
import ReeveModel
import ReeveProcess

/// One call of a driver by `reeve driver test`. It leads a process group, like a task.
final class DriverProcess {
  struct CallResult {
    /// The exit code, or the negative number of a signal.
    var status: Int32
    var output: String
    var errors: String

    /// - Throws: `BrokenRule` if the status isn't one of `statuses`.
    @discardableResult func expect(status statuses: Int32...) throws(BrokenRule) -> Self {
      guard !statuses.contains(status) else { return self }
      let expected = statuses.map(Self.describe).joined(separator: " or ")
      let message = errors.split(separator: "\n").last.map { ": \($0)" } ?? ""
      throw BrokenRule("expected \(expected), got \(Self.describe(status))\(message)")
    }

    /// - Throws: `BrokenRule` if the call has failed, or has printed another text.
    func expect(output expected: String) throws(BrokenRule) {
      try expect(status: 0)
      guard output != expected else { return }
      throw BrokenRule("expected the output \(expected.debugDescription), got \(output.debugDescription)")
    }

    private static func describe(_ status: Int32) -> String {
      status < 0 ? "signal \(-status)" : "exit code \(status)"
    }
  }

  private let pid: Int32
  /// The start of the paths of the three standard streams.
  private let files: String
  private let limit: TimeSpan
  private let started = ContinuousClock.now
  /// `nil`: the process hasn't been reaped.
  private var status: Int32?

  init(_ words: [String], variables: [String: String], input: String, files: String, limit: TimeSpan) throws {
    (self.files, self.limit) = (files, limit)
    try Data(input.utf8).write(to: URL(filePath: "\(files).in"))
    let writing = O_WRONLY | O_CREAT | O_APPEND
    pid = try ProcessSpawn.start(
      words,
      variables: variables,
      files: [
        0: .path("\(files).in", O_RDONLY), 1: .path("\(files).out", writing),
        2: .path("\(files).err", writing),
      ],
      hasOwnGroup: true
    )
  }

  /// Sends a signal to the process group, as the supervisor does.
  func send(_ signal: Int32) { if status == nil { kill(-pid, signal) } }

  /// Waits until the running process has printed `text`.
  func wait(forOutput text: String) throws(BrokenRule) {
    try wait(for: "the output \(text.debugDescription)") { read("out").contains(text) || hasEnded() }
    guard status != nil, !read("out").contains(text) else { return }
    try finish().expect(output: text)
  }

  func finish() throws(BrokenRule) -> CallResult {
    defer { stop() }
    try wait(for: "the end of the driver", until: hasEnded)
    return CallResult(status: status ?? 0, output: read("out"), errors: read("err"))
  }

  /// Kills the process group, if the process still runs.
  func stop() {
    send(SIGKILL)
    if status == nil { waitpid(pid, nil, 0) }
    status = status ?? -SIGKILL
  }

  /// - Throws: `BrokenRule` if the time limit of this call passes first.
  func wait(for event: String, until condition: () -> Bool) throws(BrokenRule) {
    while !condition() {
      guard started.duration(to: .now) < .milliseconds(limit.milliseconds) else {
        throw BrokenRule("waited \(limit) for \(event)")
      }
      usleep(2_000)
    }
  }

  private func hasEnded() -> Bool {
    var raw: Int32 = 0
    if status == nil, waitpid(pid, &raw, WNOHANG) == pid {
      status = raw & 0x7f == 0 ? (raw >> 8) & 0xff : -(raw & 0x7f)
      // The supervisor, too, kills the rest of the group when its leader has ended.
      kill(-pid, SIGKILL)
    }
    return status != nil
  }

  private func read(_ suffix: String) -> String {
    String(decoding: FileManager.default.contents(atPath: "\(files).\(suffix)") ?? Data(), as: UTF8.self)
  }
}
