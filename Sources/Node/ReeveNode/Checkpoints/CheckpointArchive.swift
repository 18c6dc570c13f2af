import Glibc
package import ReeveModel

/// Packs directories into tar archives, compressed with zstd, which adds a checksum.
///
/// Runs the programs `tar` and `zstd`. Their memory is free again afterwards, and they can be killed if a
/// disk hangs.
///
/// They access a task's files with the rights of the task's user, because tasks may have put links there.
package struct CheckpointArchive: Sendable {
  /// Packing and unpacking fail after this time without progress.
  static let timeout = Duration.seconds(60)

  /// Prints a dot for every 10 MiB as a sign of progress.
  private static let tarCommand = "tar --checkpoint=1024 --checkpoint-action=dot"

  private let account: Account?
  private let wrapper: String
  /// The first process of the running task. Packing as another user counts towards its limits. `nil`: none.
  package var taskProcess: Int32?
  /// The directories of the control group in which all other work runs. Empty: that of this process.
  package var groups: [String] = []

  /// The `PATH` for other users. They must not get that of this process.
  private static let searchPath = "/usr/local/bin:/usr/bin:/bin"

  /// Works with the rights of this process.
  package init() {
    account = nil
    wrapper = ""
  }

  /// - Parameters:
  ///   - account: the user that tasks run as. `nil`: the user of this process.
  ///   - wrapper: the path of `reeve-driver`, which takes the user's rights and leaves no processes.
  package init(of account: Account?, below wrapper: String) {
    self.account = account
    self.wrapper = wrapper
  }

  /// Packs files, directories and links, but no pipes, sockets and devices.
  ///
  /// An unchanged directory usually gives the same bytes again. If a file changes meanwhile, the archive may contain a mixture of old and new content.
  package func pack(_ directory: String, into archive: String) throws(DataError) {
    if account != nil, let pid = taskProcess, case let groups = ControlGroups.directories(ofTask: pid),
      !groups.isEmpty
    {
      let task = [
        "REEVE_DRIVER_TASK_PID": "\(pid)", "REEVE_DRIVER_TASK_CGROUPS": groups.joined(separator: "\n"),
      ]
      // More threads would take tens of MiB from the task's memory.
      do { return try pack(directory, into: archive, threads: "--single-thread", task) } catch {
        // The end of a task kills all processes in its groups.
        if kill(pid, 0) == 0 { throw error }
      }
    }
    try pack(directory, into: archive, threads: "--threads=2", [:])
  }

  private func pack(
    _ directory: String,
    into archive: String,
    threads: String,
    _ variables: [String: String]
  ) throws(DataError) {
    let line = """
      [ -d "$DIRECTORY" ] || { echo "the directory $DIRECTORY is missing; create it again" >&2; exit 2; }
      cd "$DIRECTORY" && find . \\( -type f -o -type d -o -type l \\) -print0 | \(Self.tarCommand) --create --file=- \
      --format=posix --sparse --null --no-recursion --files-from=- --warning=no-file-changed \
      --pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime \
      --use-compress-program='zstd --quiet \(threads)'
      """
    let status = try run(
      line,
      in: directory,
      "> \"$ARCHIVE\"",
      extraVariables: variables.merging(["ARCHIVE": archive]) { $1 }
    )
    // Exit code 1: files have changed meanwhile.
    if status.code > 1 {
      throw DataError(.system, status.message)
    }
  }

  /// Unpacks into an empty directory.
  /// - Throws: `.damaged` if the archive is incomplete or corrupt.
  package func unpack(_ archive: String, into directory: String) throws(DataError) {
    let line = "\(Self.tarCommand) --extract --file=- --directory=\"$DIRECTORY\" --use-compress-program=zstd"
    let status = try run(line, in: directory, "< \"$ARCHIVE\"", extraVariables: ["ARCHIVE": archive])
    guard status.code != 0 else { return }
    try Self.check(archive)
    throw DataError(.system, status.message)
  }

  /// Unpacks uploaded files. They aren't compressed, so that nodes without `zstd` can use them.
  package func unpack(upload archive: String, into directory: String) throws(DataError) {
    // The user opens the archive, because it is in the sandbox, where a task could replace it with a link.
    // An old result in the user's directory must not replace an input.
    let line =
      "\(Self.tarCommand) --extract --skip-old-files --file=- --directory=\"$DIRECTORY\" < \"$ARCHIVE\""
    try runOrThrow(line, in: directory, extraVariables: ["ARCHIVE": archive])
  }

  /// Creates a directory and its missing parents.
  package func make(_ directory: String) throws(DataError) {
    try runOrThrow("mkdir -p \"$DIRECTORY\"", in: directory)
  }

  /// Removes a directory and its content.
  package func remove(_ directory: String) throws(DataError) {
    try runOrThrow("rm -rf \"$DIRECTORY\"", in: directory)
  }

  /// Reads the whole archive and verifies its checksum.
  /// - Throws: `.damaged` if the archive is incomplete or corrupt.
  package static func check(_ archive: String) throws(DataError) {
    if CheckpointDirectory.isEvicted(at: archive) {
      throw DataError(.damaged, "it was removed from a full disk")
    }
    let status = try run("zstd --test --progress \"$ARCHIVE\"", ["ARCHIVE": archive])
    guard status.code == 0 else {
      throw DataError(.damaged, status.message)
    }
  }

  /// Computes the SHA-256 of an archive.
  /// - Throws: `.system` if it can't be read.
  package static func checksum(of archive: String) throws(DataError) -> DataChecksum {
    let file = open(archive, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
    guard file >= 0 else {
      throw DataError(.system, "can't open \(archive): \(String(cString: strerror(errno)))")
    }
    defer { close(file) }
    var sum = RunningChecksum()
    _ = try sum.add(all: file, called: archive)
    return try sum.value()
  }

  /// Creates an empty directory for the copy of a task's directory. Only the task's user can enter it.
  package func makeCopyDirectory(_ name: String, in parent: String) throws(DataError) {
    do throws(FileError) {
      try Files.makePassage(parent)
      DirectoryRemoval.remove("\(parent)/\(name)", in: parent)
      try Files.makeDirectory("\(parent)/\(name)")
      try account?.takeOwnership("\(parent)/\(name)")
    } catch { throw DataError(.system, "\(error)") }
  }

  /// Copies a directory. Copy-on-write is used if the file system supports it.
  package func copy(_ directory: String, to copy: String) throws(DataError) {
    let line = "rm -rf \"$COPY\" && cp --archive --reflink=auto \"$DIRECTORY\" \"$COPY\""
    try runOrThrow(line, in: directory, extraVariables: ["COPY": copy])
  }

  /// Runs a shell line, and throws if its exit code isn't 0.
  private func runOrThrow(
    _ line: String,
    in directory: String,
    _ redirection: String = "",
    extraVariables: [String: String] = [:]
  ) throws(DataError) {
    let status = try run(line, in: directory, redirection, extraVariables: extraVariables)
    guard status.code == 0 else {
      throw DataError(.system, status.message)
    }
  }

  /// Runs a shell line as the tasks' user.
  ///
  /// `redirection` opens the archive before the user changes, because that user can't access it.
  private func run(
    _ line: String,
    in directory: String,
    _ redirection: String = "",
    extraVariables: [String: String] = [:]
  ) throws(DataError) -> (code: Int32, message: String) {
    var variables = ["LINE": line, "DIRECTORY": directory].merging(extraVariables) { $1 }
    let shell = "/bin/sh -c \"$LINE\" \(redirection)"
    variables["WRAPPER"] = wrapper
    variables.merge(["REEVE_DRIVER_TASK_CGROUPS": groups.joined(separator: "\n")]) { first, _ in first }
    guard let account else {
      let isLimited = !groups.isEmpty && access(wrapper, X_OK) == 0
      return try Self.run(
        isLimited ? "exec \"$WRAPPER\" --call \(getpid()) agent \(shell)" : shell,
        variables
      )
    }
    variables["PATH"] = Self.searchPath
    variables["REEVE_DRIVER_UID"] = "\(account.user)"
    variables["REEVE_DRIVER_GID"] = "\(account.groups[0])"
    variables["REEVE_DRIVER_GROUPS"] = account.groups.map(String.init).joined(separator: ",")
    return try Self.run("exec \"$WRAPPER\" --call \(getpid()) user \(shell)", variables)
  }

  private static func run(
    _ line: String,
    _ environment: [String: String]
  ) throws(DataError) -> (code: Int32, message: String) {
    let mergedVariables = environment.merging(["LC_ALL": "C"]) { $1 }
    let command = ShellCommand(
      line,
      environment: mergedVariables,
      timeout: timeout,
      from: .output,
      gracePeriod: DriverCall.gracePeriod
    )
    switch command.run() {
    case .ended(.code(let code), let output): return (code, firstErrorLine(in: output))
    case .ended(.signal(let signal), let output): return (128 + signal, firstErrorLine(in: output))
    case .late: throw DataError(.system, "no progress for \(timeout.components.seconds) s")
    case .stuck(let group): throw DataError(.system, "can't stop process \(group)")
    case .notStarted(let error): throw DataError(.system, "\(error)")
    }
  }

  /// Returns the first line with text. Later lines only name consequences of the first error.
  private static func firstErrorLine(in output: [UInt8]) -> String {
    let lines = String(decoding: output, as: UTF8.self).split(whereSeparator: \.isNewline)
    return lines.map { $0.drop { $0 == "." } }.first { !$0.isEmpty }.map(String.init)
      ?? "tar or zstd failed without a message"
  }
}
