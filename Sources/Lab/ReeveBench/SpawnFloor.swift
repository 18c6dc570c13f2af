import Foundation
import Glibc
import ReeveModel
import Synchronization

/// The lowest cost of running `/bin/true` as a process on this machine, without a scheduler.
///
/// Two threads start processes, and wait for each of them.
enum SpawnFloor: CaseIterable, Sendable {
  /// Each process has its own session. Its three streams are `/dev/null`.
  case session
  /// Each process also has a new directory, with new files for its two outputs.
  case directory

  private static let threads = 2

  /// - Returns: the number of processes per second.
  func rate(_ tasks: Int) throws -> Double {
    let directory = try TemporaryDirectory("floor")
    defer { directory.remove() }
    let runner = FloorRunner(self, tasks: tasks, directory: directory.path)
    let start = ContinuousClock.now
    let completion = DispatchGroup()
    for _ in 0..<Self.threads {
      completion.enter()
      let thread = Thread {
        runner.run()
        completion.leave()
      }
      thread.start()
    }
    completion.wait()
    let time = ContinuousClock.now - start
    guard !runner.hasFailed else { throw Refusal(.unavailable, "can't run /bin/true") }
    return Double(tasks) / time.seconds
  }

  /// Runs processes one by one, and measures the time of each in milliseconds.
  func latencies(_ tasks: Int) throws -> Samples {
    let directory = try TemporaryDirectory("floor")
    defer { directory.remove() }
    let runner = FloorRunner(self, tasks: tasks, directory: directory.path)
    let times = (0..<tasks).map { i in
      let start = ContinuousClock.now
      runner.runOne(i)
      return (ContinuousClock.now - start).milliseconds
    }
    guard !runner.hasFailed else { throw Refusal(.unavailable, "can't run /bin/true") }
    return Samples(times)
  }
}

/// Runs processes until a shared count is reached.
private final class FloorRunner: Sendable {
  private let floor: SpawnFloor
  private let tasks: Int
  private let directory: String
  private let next = Atomic<Int>(0)
  private let failures = Atomic<Int>(0)

  /// The constant `POSIX_SPAWN_SETSID`, which Swift doesn't import from the C library.
  private static let newSession: Int16 = 0x80

  init(_ floor: SpawnFloor, tasks: Int, directory: String) {
    self.floor = floor
    self.tasks = tasks
    self.directory = directory
  }

  var hasFailed: Bool { failures.load(ordering: .relaxed) > 0 }

  func run() {
    while true {
      let task = next.add(1, ordering: .relaxed).oldValue
      guard task < tasks else { return }
      runOne(task)
    }
  }

  func runOne(_ task: Int) {
    var outputs = ["/dev/null", "/dev/null"]
    if floor == .directory {
      let taskDirectory = "\(directory)/\(task)"
      if mkdir(taskDirectory, 0o700) != 0 { failures.add(1, ordering: .relaxed) }
      outputs = ["\(taskDirectory)/stdout", "\(taskDirectory)/stderr"]
    }
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0)
    posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, outputs[0], O_WRONLY | O_CREAT, 0o600)
    posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, outputs[1], O_WRONLY | O_CREAT, 0o600)
    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    posix_spawnattr_setflags(&attributes, Self.newSession)
    if !Self.succeeds(&actions, &attributes) { failures.add(1, ordering: .relaxed) }
  }

  private static func succeeds(
    _ actions: inout posix_spawn_file_actions_t,
    _ attributes: inout posix_spawnattr_t
  ) -> Bool {
    var pid: pid_t = 0
    var status: Int32 = 0
    let error = "/bin/true".withCString { program in
      // The C interface lacks `const`, but it never writes to the arguments.
      var arguments = [UnsafeMutablePointer(mutating: program), nil]
      return posix_spawn(&pid, program, &actions, &attributes, &arguments, environ)
    }
    return error == 0 && waitpid(pid, &status, 0) == pid && status == 0
  }
}

/// The lowest costs of processes, measured between the runs that are compared with them.
///
/// The best measurement counts, because other activity can only slow a bare loop down. An example is a disk
/// that is still writing the directories of the last measurement.
final class Floors: Sendable {
  private let rates = Mutex<[SpawnFloor: Double]>([:])
  private static let tasks = 4_000

  func measure(_ floors: [SpawnFloor] = SpawnFloor.allCases) throws {
    for floor in floors {
      let rate = try floor.rate(Self.tasks)
      rates.withLock { $0[floor] = max(rate, $0[floor] ?? 0) }
    }
  }

  /// The best rate, in processes per second.
  func best(_ floor: SpawnFloor) -> Double { rates.withLock { $0[floor] ?? 0 } }
}
