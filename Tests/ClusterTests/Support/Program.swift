import Foundation
import Glibc
import ReeveProcess
import Synchronization

/// The deadline of waits and programs. It only catches hangs, so only a failing test waits this long.
let patience = Duration.seconds(120)

/// The result of a program with all its output.
struct Ended: CustomStringConvertible, CustomReflectable {
  /// The exit code. 128 + n: signal n ended the program.
  var status: Int32
  var output: [UInt8]
  var stderr: String

  var stdout: String { String(decoding: output, as: UTF8.self) }

  var description: String {
    "status \(status), stdout \(stdout.debugDescription), stderr \(stderr.debugDescription)"
  }
  /// Otherwise a failed expectation would list each byte of the output.
  var customMirror: Mirror { Mirror(self, children: []) }

  /// Decodes the output of `--json`.
  func decoded<T: Decodable>(_ type: T.Type = T.self) throws -> T {
    do {
      return try JSONDecoder().decode(T.self, from: Data(output))
    } catch {
      throw TestFailure("ended with \(status) and said no JSON (\(error)): \(stdout.prefix(2_000)) \(stderr)")
    }
  }

  /// Returns the field names of an object, or of each object in a list.
  func fieldNames() throws -> [Set<String>] {
    let value = try JSONSerialization.jsonObject(with: Data(output))
    let objects = value as? [[String: Any]] ?? (value as? [String: Any]).map { [$0] }
    guard let objects else { throw TestFailure("neither an object nor a list of them: \(stdout)") }
    return objects.map { Set($0.keys) }
  }
}

struct TestFailure: Error, CustomStringConvertible {
  let description: String
  init(_ description: String) { self.description = description }
}

/// A program that a test started. Its output goes to files, so that it never waits for a reader.
final class Program: Sendable {
  let pid: pid_t
  private let name: String
  private let files: String
  private let status = Mutex<Int32?>(nil)

  /// - Parameters:
  ///   - path: The path of the program.
  ///   - arguments: The arguments without the program's name.
  ///   - environment: The complete environment.
  ///   - files: The prefix of the output files `FILES.out` and `FILES.err`.
  /// - Throws: If the program can't be started.
  init(_ path: String, _ arguments: [String], environment: [String: String], files: String) throws {
    name = ([path.split(separator: "/").last.map(String.init) ?? path] + arguments).joined(separator: " ")
    self.files = files
    let create = O_WRONLY | O_CREAT | O_TRUNC
    do {
      pid = try ProcessSpawn.start(
        [path] + arguments,
        variables: environment,
        inheritsVariables: false,
        files: [
          STDIN_FILENO: .path("/dev/null", O_RDONLY), STDOUT_FILENO: .path("\(files).out", create),
          STDERR_FILENO: .path("\(files).err", create),
        ],
        hasOwnGroup: true
      )
    } catch { throw TestFailure("\(path) cannot be started: \(error)") }
  }

  /// The output so far.
  var output: [UInt8] { Array(FileManager.default.contents(atPath: "\(files).out") ?? Data()) }
  var stdout: String { String(decoding: output, as: UTF8.self) }
  var stderr: String {
    String(decoding: FileManager.default.contents(atPath: "\(files).err") ?? Data(), as: UTF8.self)
  }

  func send(_ signal: Int32) { if !hasEnded { kill(pid, signal) } }

  var hasEnded: Bool {
    status.withLock { status in
      if status != nil { return true }
      var raw: Int32 = 0
      guard waitpid(pid, &raw, WNOHANG) == pid else { return false }
      status = raw & 0x7f == 0 ? raw >> 8 & 0xff : 128 + raw & 0x7f
      return true
    }
  }

  /// Waits for the end of the program. After `limit`, the program is killed and the test fails.
  func end(within limit: Duration = patience) async throws -> Ended {
    let start = ContinuousClock.now
    do {
      while !hasEnded {
        guard .now - start < limit else {
          throw TestFailure(
            "\(name): not ended after \(limit); it said: \(stdout.suffix(500)) \(stderr.suffix(2_000))"
          )
        }
        try await Task.sleep(for: pause(after: .now - start))
      }
    } catch {
      endNow()
      throw error
    }
    return Ended(status: status.withLock { $0 } ?? 0, output: output, stderr: stderr)
  }

  /// Kills the program and waits for its end.
  func endNow() {
    send(SIGKILL)
    while !hasEnded { usleep(1_000) }
  }

  /// Waits until the program has written `text` to its standard output.
  func says(_ text: String) async throws {
    try await waitUntil("\(name) says \(text)") {
      if stdout.contains(text) { return true }
      guard !hasEnded else { throw TestFailure("\(name) ended without saying \(text): \(stdout) \(stderr)") }
      return false
    }
  }
}

/// Random bytes from one system call. Drawing each of them takes seconds on a busy machine.
func noise(bytes count: Int) throws -> Data {
  try FileHandle(forReadingFrom: URL(filePath: "/dev/urandom")).read(upToCount: count) ?? Data()
}

func waitUntil(
  _ what: String,
  within limit: Duration = patience,
  _ condition: () async throws -> Bool
) async throws {
  let start = ContinuousClock.now
  while true {
    let checkStart = ContinuousClock.now
    if try await condition() { return }
    guard .now - start < limit else { throw TestFailure("waited for \(limit) in vain until \(what)") }
    // A check that starts a program takes at most a quarter of the time, up to the longest pause.
    let rest: Duration = min((ContinuousClock.now - checkStart) * 3, pauseMax)
    try await Task.sleep(for: max(.milliseconds(10), rest, pause(after: .now - start)))
  }
}

private let pauseMax = Duration.milliseconds(200)

/// The time until the next check. It grows, because many checks start a program, which slows down other tests.
private func pause(after waited: Duration) -> Duration {
  min(max(.milliseconds(3), waited / 20), pauseMax)
}
