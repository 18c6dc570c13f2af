import CGlibc
import Glibc

/// Starts programs as child processes.
package enum ProcessSpawn {
  /// The source of a child's descriptor.
  package enum ChildFile {
    /// A path with the flags and the mode for `open`.
    case path(String, Int32, mode: UInt32 = 0o600)
    /// A descriptor of this process, or a lower one of the child.
    case descriptor(Int32)
  }

  package struct SpawnError: Error, CustomStringConvertible {
    package let errno: Int32
    package var description: String { String(cString: strerror(errno)) }
  }

  /// `POSIX_SPAWN_SETSID`, which spawn.h defines only with `_GNU_SOURCE`.
  private static let newSessionFlag: Int32 = 0x80

  /// Starts a program with default signal handling.
  ///
  /// The child inherits the standard streams that `files` doesn't replace, and no other descriptors. Otherwise
  /// connections and pipes of this process would stay open as long as the child lives.
  /// - Parameters:
  ///   - arguments: the arguments, beginning with the program's name.
  ///   - program: the path of the program. `nil`: the first argument.
  ///   - variables: environment variables of the child.
  ///   - inheritsVariables: whether the child also gets the other variables of this process.
  ///   - files: the child's files by their descriptors.
  ///   - hasOwnGroup: whether the child leads a new process group.
  ///   - hasOwnSession: whether it leads a new session and its group, and so has no terminal.
  /// - Returns: the process ID.
  /// - Throws: the error of the system.
  package static func start(
    _ arguments: [String],
    program: String? = nil,
    variables: [String: String] = [:],
    inheritsVariables: Bool = true,
    files: [Int32: ChildFile] = [:],
    hasOwnGroup: Bool = false,
    hasOwnSession: Bool = false
  ) throws(SpawnError) -> Int32 {
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    for (descriptor, file) in files.sorted(by: { $0.key < $1.key }) {
      switch file {
      case .path(let path, let flags, let mode):
        posix_spawn_file_actions_addopen(&actions, descriptor, path, flags, mode)
      case .descriptor(let source): posix_spawn_file_actions_adddup2(&actions, source, descriptor)
      }
    }
    posix_spawn_file_actions_addclosefrom_np(&actions, max(STDERR_FILENO, files.keys.max() ?? 0) + 1)

    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    var none = sigset_t()
    sigemptyset(&none)
    var allSignals = sigset_t()
    sigfillset(&allSignals)
    posix_spawnattr_setsigmask(&attributes, &none)
    posix_spawnattr_setsigdefault(&attributes, &allSignals)
    let group = hasOwnSession ? newSessionFlag : hasOwnGroup ? POSIX_SPAWN_SETPGROUP : 0
    posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | group))

    let words = arguments.map { strdup($0) }
    let added = variables.sorted { $0.key < $1.key }.map { strdup("\($0.key)=\($0.value)") }
    defer { for text in words + added { free(text) } }
    let inherited = inheritsVariables ? inheritedVariables(except: variables) : []
    let environment = inherited + added + [nil]
    var pid: pid_t = 0
    let error = posix_spawn(&pid, program ?? arguments[0], &actions, &attributes, words + [nil], environment)
    guard error == 0 else { throw SpawnError(errno: error) }
    return pid
  }

  /// Returns pointers, because variables may contain invalid UTF-8.
  private static func inheritedVariables(
    except replaced: [String: String]
  ) -> [UnsafeMutablePointer<CChar>?] {
    var allocatedStrings: [UnsafeMutablePointer<CChar>?] = []
    var entry = environ
    while let variable = entry.pointee {
      if replaced[String(String(cString: variable).prefix { $0 != "=" })] == nil {
        allocatedStrings.append(variable)
      }
      entry += 1
    }
    return allocatedStrings
  }
}
