import Glibc
package import ReeveModel

/// A program for the supervisor to start. The supervisor knows attempts only by number.
package struct SpawnRequest: Sendable {
  package var attempt: UInt64
  /// The slot's directory. Relative paths start at the node's directory.
  package var slot: String
  /// The working directory. Empty: the slot's `work`.
  package var directory: String
  package var arguments: [String]
  /// The whole environment, as `NAME=value`.
  package var environment: [String]
  /// Returned by the supervisor with each report about the attempt.
  package var tag: [UInt8]
  package var limits: ProcessLimits
  /// The supervisor stops the program after this time, even without an agent.
  package var timeLimit: (after: Duration, reason: UInt8)?
  /// The time between SIGTERM and SIGKILL after the time limit, and at a shutdown.
  package var grace = Duration.microseconds(TaskTemplate.defaultGrace.microseconds)
  package var rights = ProcessRights()
  package var input = InputKind.none
  /// `nil`: the supervisor's umask.
  package var umask: UInt32?

  /// The kind of file from which a program reads its standard input. `InputDirectory` creates it.
  package enum InputKind: UInt8, Sendable {
    case none
    /// The supervisor deletes the file when it is open.
    case file
    /// The input ends with `Supervisor.endInput`.
    case pipe
  }
  /// Files for the output, without placeholders. The program's user opens them.
  package var outputFiles = OutputFiles.none

  package init(
    attempt: UInt64,
    slot: String,
    directory: String = "",
    arguments: [String],
    environment: [String],
    tag: [UInt8] = [],
    limits: ProcessLimits = ProcessLimits(),
    timeLimit: (after: Duration, reason: UInt8)? = nil
  ) {
    self.attempt = attempt
    self.slot = slot
    self.directory = directory
    self.arguments = arguments
    self.environment = environment
    self.tag = tag
    self.limits = limits
    self.timeLimit = timeLimit
  }
}

/// Limits for all processes of a program together. 0: no limit. Limits that the host doesn't support are
/// ignored.
package struct ProcessLimits: Equatable, Sendable {
  /// Bytes.
  package var memory: UInt64
  /// Guaranteed CPU share while the cores are busy, in thousandths of a core.
  package var cpuMillis: UInt64
  /// Maximum CPU use, even while cores are idle, in thousandths of a core.
  package var cpuLimitMillis: UInt64
  /// Maximum number of processes and threads.
  package var processes: UInt64
  /// The same maximum for all programs of the user together.
  package var userProcesses: UInt64 = 0
  /// Bytes to keep of each output stream, half of them from its end.
  package var output: UInt64
  /// The numbers of the processors on which it may run. Empty: all, or no change.
  package var processors: [Int] = []
  /// The devices that it can't open. They need `HostControls.devices`, and never change.
  package var deniedDevices: [DeviceNumber] = []

  package init(
    memory: UInt64 = 0,
    cpuMillis: UInt64 = 0,
    cpuLimitMillis: UInt64 = 0,
    processes: UInt64 = 0,
    output: UInt64 = 0
  ) {
    self.memory = memory
    self.cpuMillis = cpuMillis
    self.cpuLimitMillis = cpuLimitMillis
    self.processes = processes
    self.output = output
  }
}

extension SpawnRequest {
  // Limits of the supervisor.
  private static let tagBytesMax = 64 << 10
  private static let pathBytesMax = 4_000
  private static let stringsMax = 65_536
  /// The size of a frame without its fixed fields.
  private static let bytesMax = (4 << 20) - 64 - 2 * pathBytesMax

  /// Checks the limits of the protocol. The supervisor closes the connection if a request exceeds them.
  /// - Throws: a sentence that says which limit is exceeded.
  package func validate() throws(SpawnLimit) {
    guard directory.utf8.count <= Self.pathBytesMax else {
      throw SpawnLimit(
        "the path of the task's directory has \(directory.utf8.count) bytes, but the limit is "
          + "\(Self.pathBytesMax)"
      )
    }
    for file in [outputFiles.stdout, outputFiles.stderr] {
      if let bytes = file?.utf8.count, bytes > Self.pathBytesMax {
        throw SpawnLimit(
          "the path of the task's output file has \(bytes) bytes, but the limit is \(Self.pathBytesMax)"
        )
      }
    }
    for (strings, noun) in [(arguments, "arguments"), (environment, "environment variables")] {
      guard strings.count <= Self.stringsMax else {
        throw SpawnLimit("the task has \(strings.count) \(noun), but the limit is \(Self.stringsMax)")
      }
      // Longer words may still contain placeholders. Linux accepts them on machines with large pages.
      guard strings.allSatisfy({ $0.utf8.count <= Limits.argumentBytes }) else {
        throw SpawnLimit(
          "one of the task's \(noun) has more than \(Limits.argumentBytes) bytes; pass long values "
            + "in a file"
        )
      }
    }
    let bytes = (arguments + environment).reduce(tag.count + slot.utf8.count + directory.utf8.count) {
      // Each string is preceded by its length in 4 bytes.
      $0 + $1.utf8.count + 4
    }
    guard bytes <= Self.bytesMax else {
      throw SpawnLimit(
        "the task's arguments and variables have at least \(bytes) bytes, but the limit is "
          + "\(Self.bytesMax)"
      )
    }
    guard tag.count <= Self.tagBytesMax else {
      throw SpawnLimit(
        "the task's custom resources take \(tag.count) bytes, but the limit is \(Self.tagBytesMax)"
      )
    }
  }
}

/// A request exceeds a limit of the supervisor.
package struct SpawnLimit: Error, Equatable, Sendable, CustomStringConvertible {
  package let description: String
  fileprivate init(_ description: String) { self.description = description }
}

/// Sends SIGTERM now and SIGKILL after the grace period. The attempt's end contains the reason.
package struct SupervisorKill: Equatable, Sendable {
  package var attempt: UInt64
  package var reason: UInt8
  package var grace: Duration

  package init(attempt: UInt64, reason: UInt8, grace: Duration) {
    self.attempt = attempt
    self.reason = reason
    self.grace = grace
  }
}

/// An attempt that was running when the agent connected.
package struct RunningProcess: Equatable, Sendable {
  package var attempt: UInt64
  package var pid: Int32
  package var startedMicros: UInt64
  /// The reason of the last kill command. 0: none.
  package var reason: UInt8
  package var tag: [UInt8]
  package var slot: String
}

/// The result of an attempt whose processes have all exited.
package struct ProcessEnd: Equatable, Sendable {
  package enum Exit: Equatable, Sendable {
    case code(Int32)
    case signal(Int32)

    /// - Parameter status: a status of wait(2). The low seven bits are the signal, the next byte is the exit
    ///   code.
    init(waitStatus status: Int32) {
      self = status & 0x7F == 0 ? .code(status >> 8 & 0xFF) : .signal(status & 0x7F)
    }
  }

  package var attempt: UInt64
  package var exit: Exit
  /// The reason of the kill command, or a reason of the supervisor, see below. 0: none.
  package var reason: UInt8
  /// The node was shut down.
  package static let shutdown: UInt8 = 255
  /// The kernel killed a process because the attempt had reached its memory limit.
  package static let outOfMemory: UInt8 = 254
  /// The supervisor was killed, or the machine restarted.
  package static let unknown: UInt8 = 253
  /// The kernel killed a process because the machine or its container had no memory left.
  package static let machineFull: UInt8 = 252
  /// The last output couldn't be written to the slot.
  package static let outputLost: UInt8 = 251
  package var startedMicros: UInt64
  package var endedMicros: UInt64
  package var cpuMicros: UInt64
  package var peakBytes: UInt64
  package var readBytes: UInt64
  package var writtenBytes: UInt64
  package var stdoutBytes: UInt64
  package var stderrBytes: UInt64
  package var workTouched: Bool
  package var hasTemporaryFiles: Bool
  package var tag: [UInt8]
  package var slot: String
  /// The process that the kernel killed for lack of memory, such as `python3 (process 4711)`. Empty: none or
  /// unknown.
  package var killed: String

  /// Whether the slot contains output or files.
  package var touchedSlot: Bool { !changes.isEmpty }
}

/// An attempt whose program couldn't be started.
package struct ProcessFailure: Equatable, Sendable {
  package enum Step: UInt8, Sendable {
    case slot = 1
    case directory, program, fork, output
  }

  package var attempt: UInt64
  package var errno: Int32
  package var step: Step
  package var tag: [UInt8]
  package var slot: String

  package init(attempt: UInt64, errno: Int32, step: Step, tag: [UInt8], slot: String) {
    self.attempt = attempt
    self.errno = errno
    self.step = step
    self.tag = tag
    self.slot = slot
  }

  /// The C library's description of `errno`.
  package var message: String { String(cString: strerror(errno)) }
}

/// The supervisor's state when an agent connects.
package struct SupervisorState: Equatable, Sendable {
  package var running: [RunningProcess] = []
  package var ended: [ProcessEnd] = []
  package var failed: [ProcessFailure] = []
  /// The controls that the host supports.
  package var controls: HostControls = []
  /// Whether the supervisor belongs to an older release, so that it is replaced when it is idle.
  package var isOutdated = false

  package init() {}
}

/// Controls that a supervisor can apply to tasks on its host. All but `ipc` need cgroups.
package struct HostControls: OptionSet, Sendable {
  package let rawValue: UInt8
  package init(rawValue: UInt8) { self.rawValue = rawValue }

  package static let memory = HostControls(rawValue: 1)
  package static let cpu = HostControls(rawValue: 2)
  package static let cpuTime = HostControls(rawValue: 4)
  package static let processes = HostControls(rawValue: 8)
  package static let ipc = HostControls(rawValue: 16)
  package static let devices = HostControls(rawValue: 64)
}

/// The resource usage of an attempt's processes.
package struct ProcessUse: Equatable, Sendable {
  package var attempt: UInt64
  package var cpuMicros: UInt64
  /// Current value.
  package var memoryBytes: UInt64
  package var peakBytes: UInt64
  package var readBytes: UInt64
  package var writtenBytes: UInt64
  /// Current value.
  package var processes: UInt64

  package init(
    attempt: UInt64,
    cpuMicros: UInt64 = 0,
    memoryBytes: UInt64 = 0,
    peakBytes: UInt64 = 0,
    readBytes: UInt64 = 0,
    writtenBytes: UInt64 = 0,
    processes: UInt64 = 0
  ) {
    self.attempt = attempt
    self.cpuMicros = cpuMicros
    self.memoryBytes = memoryBytes
    self.peakBytes = peakBytes
    self.readBytes = readBytes
    self.writtenBytes = writtenBytes
    self.processes = processes
  }
}

package enum SupervisorEvent: Equatable, Sendable {
  case started(attempt: UInt64, pid: Int32, startedMicros: UInt64)
  /// The processes have ended. The result follows when no shutdown has turned out to be the cause.
  case gone(attempt: UInt64)
  /// Must be acknowledged with `forget`, like `failed`.
  case ended(ProcessEnd)
  case failed(ProcessFailure)
  /// The usage of all running attempts. The answer to `measure`.
  case measured([ProcessUse])
  /// The answer to `ping`. The supervisor also sends this when it starts to shut down.
  case answered(isShuttingDown: Bool)
  /// The last event of a connection. Connect again.
  case disconnected
}
