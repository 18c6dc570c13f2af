import Glibc
package import ReeveModel
import ReeveProcess

/// The directories in which the agent and step servers exchange files, in `steps` in the node's directory.
package struct StepDirectories: Sendable {
  private let path: String

  /// The longest report of a failure in bytes.
  private static let reportMax = 2_000

  package init(in directory: String) { path = "\(directory)/steps" }

  /// The attempts that have a directory.
  package var attempts: [AttemptID] { ((try? Files.list(path)) ?? []).compactMap { AttemptID(text: $0) } }

  /// Creates the directory of an attempt, which only its user can enter.
  /// - Returns: its path.
  package func make(for attempt: AttemptID, of account: Account?, key: String?) throws(FileError) -> String {
    let directory = "\(path)/\(attempt)"
    try Files.makePassage(path)
    guard mkdir(directory, 0o700) == 0 else { throw FileError(action: "create \(directory)", errno: errno) }
    if let key {
      let file = Files.open("key", in: directory, O_WRONLY | O_CREAT | O_EXCL, mode: 0o600)
      defer { if file >= 0 { close(file) } }
      guard file >= 0, Files.write(ArraySlice(key.utf8), to: file) else {
        throw FileError(action: "write \(directory)/key", errno: errno)
      }
    }
    try account?.takeOwnership(directory)
    return directory
  }

  /// Whether the step server has found all other members.
  package func hasJoined(_ attempt: AttemptID) -> Bool {
    var status = stat()
    return lstat("\(path)/\(attempt)/members", &status) == 0
  }

  /// Tells the step server that all other members have started.
  package func markStarted(_ attempt: AttemptID) {
    let file = Files.open("all-started", in: "\(path)/\(attempt)", O_WRONLY | O_CREAT | O_EXCL, mode: 0o600)
    if file >= 0 { close(file) }
  }

  /// The line `REASON MESSAGE` of a step server. `nil`: it has reported no failure.
  package func failure(of attempt: AttemptID) -> String? {
    let file = Files.open("failure", in: "\(path)/\(attempt)", O_RDONLY)
    guard file >= 0 else { return nil }
    defer { close(file) }
    var status = stat()
    // The task could link a file that only the agent may read.
    guard fstat(file, &status) == 0, status.st_nlink == 1 else { return nil }
    var bytes = [UInt8](repeating: 0, count: Self.reportMax)
    let count = max(0, read(file, &bytes, bytes.count))
    return ProgramResult.lastLine(of: Array(bytes[..<count]))
  }

  /// Deletes the directory of an attempt. That takes long if its task has filled it.
  package func remove(_ attempt: AttemptID) { DirectoryRemoval.remove("\(path)/\(attempt)", in: path) }
}
