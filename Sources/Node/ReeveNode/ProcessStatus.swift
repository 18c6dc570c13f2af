/// The state and the relatives of a process, from `/proc/PID/stat`.
struct ProcessStatus {
  /// The letter that `ps` shows.
  let state: Character
  let parent: Int32
  let session: Int32
  /// The time from the boot to its start.
  let startTicks: UInt64

  /// Fails if the process is gone.
  /// - Parameters:
  ///   - pid: the process.
  ///   - root: the directory that contains `proc`.
  init?(of pid: Int32, root: String = "") {
    // The fields follow the process name, which may contain any characters, even parentheses.
    guard let text = Files.text("\(root)/proc/\(pid)/stat")?.utf8,
      let end = text.lastIndex(of: UInt8(ascii: ")"))
    else { return nil }
    let fields = Substring(text[end...].dropFirst()).split(separator: " ", maxSplits: 20)
    guard fields.count > 3, let state = fields[0].first, let parent = Int32(fields[1]),
      let session = Int32(fields[3])
    else { return nil }
    self.state = state
    self.parent = parent
    self.session = session
    startTicks = fields.dropFirst(19).first.flatMap { UInt64($0) } ?? 0
  }
}
