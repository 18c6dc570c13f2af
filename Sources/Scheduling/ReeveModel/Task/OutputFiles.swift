/// Files on the node to which a task writes its output while it runs.
package struct OutputFiles: Hashable, Sendable {
  /// A path, relative to the working directory of the task. `nil`: Reeve keeps the output.
  package var stdout: String?
  package var stderr: String?
  /// Whether the task appends to existing files. Otherwise it empties them when it starts.
  package var appends = false

  package static let none = OutputFiles()

  package init(stdout: String? = nil, stderr: String? = nil, appends: Bool = false) {
    self.stdout = stdout
    self.stderr = stderr
    self.appends = appends
  }

  /// The placeholders that file names may contain. Values of tasks aren't among them, because they may contain
  /// slashes.
  private static let placeholders = ["job", "task", "index", "attempt", "node"]
  /// Those that differ between tasks of a job.
  private static let distinctPlaceholders = ["task", "index", "attempt", SlurmVariable.jobID.rawValue]

  private var named: [(key: String, file: String)] {
    [("stdout", stdout), ("stderr", stderr)].compactMap { key, file in file.map { (key, $0) } }
  }

  /// The paths, for messages.
  package var description: String {
    stdout == stderr ? stdout ?? "" : named.map(\.file).joined(separator: " or ")
  }

  /// Returns the files with each name replaced.
  package func map(_ change: (String) -> String) -> OutputFiles {
    OutputFiles(stdout: stdout.map(change), stderr: stderr.map(change), appends: appends)
  }

  /// Names for the streams of the process that opens them. An agent would read its own log there.
  private static let ownStreams: Set = [
    "/dev/stdout", "/dev/stderr", "/dev/fd/1", "/dev/fd/2", "/proc/self/fd/1", "/proc/self/fd/2",
  ]

  /// Returns the paths at which other processes read the output, without `./` and repeated slashes.
  /// - Parameter directory: the working directory. `nil`: the task runs in its sandbox.
  /// - Returns: no file for names such as `/dev/stdout`, because Reeve keeps that output.
  package func relative(to directory: String?) -> OutputFiles {
    func path(_ file: String) -> String? {
      let slash = UInt8(ascii: "/")
      let absolutePath = file.utf8.first == slash ? file : "\(directory ?? ".")/\(file)"
      let parts = absolutePath.utf8.split(separator: slash).map { Substring($0) }.filter { $0 != "." }
      let path = (absolutePath.utf8.first == slash ? "/" : "") + parts.joined(separator: "/")
      return Self.ownStreams.contains(path) ? nil : path
    }
    return OutputFiles(stdout: stdout.flatMap(path), stderr: stderr.flatMap(path), appends: appends)
  }

  package func validate(at path: String, allowing others: [String] = []) throws(Refusal) {
    for (key, file) in named {
      let field = "\(path).\(key)"
      if file.isEmpty || file.utf8.last == UInt8(ascii: "/") {
        throw Refusal(
          .invalid,
          field: field,
          "\(file.quoted) isn't the path of a file",
          hint: "use a path such as out.txt"
        )
      }
      if file.utf8.count > Limits.pathBytes {
        throw Refusal(
          .invalid,
          field: field,
          "the path has \(file.utf8.count) bytes, but the limit is \(Limits.pathBytes)",
          hint: "use a shorter path"
        )
      }
      if file.hasPrefix("~/") || file.hasPrefix("$HOME/") {
        throw Refusal(
          .invalid,
          field: field,
          "\(file.prefix { $0 != "/" }) in the path \(file.quoted) isn't expanded",
          hint: "write the whole path"
        )
      }
      try refuseNUL(file, noun: "path", field: field)
      if let placeholder = Self.placeholder(
        in: file,
        otherThan: Self.placeholders + SlurmVariable.numberNames + others
      ) {
        let placeholderList = Self.placeholders.map { "%{\($0)}" }.joined(separator: ", ")
        throw Refusal(
          .invalid,
          field: field,
          "unknown placeholder \(placeholder) in a file name",
          hint: "use one of: \(placeholderList)"
        )
      }
    }
    if appends, named.isEmpty {
      throw Refusal(
        .invalid,
        field: "\(path).appendOutput",
        "no output file to append to",
        hint: "name a file with stdout or stderr"
      )
    }
  }

  private static func placeholder(in file: String, otherThan names: [String]) -> String? {
    for part in file.split(separator: "%", omittingEmptySubsequences: false).dropFirst() {
      guard part.first == "{", let end = part.firstIndex(of: "}") else { continue }
      let name = String(part[part.index(after: part.startIndex)..<end])
      if !names.contains(Placeholders.padding(in: name)?.name ?? name) { return "%{\(name)}" }
    }
    return nil
  }

  /// The files outside the sandbox that a task empties, if their names depend only on its job and its index.
  fileprivate func emptiedPaths(in directory: String?) -> [(key: String, file: String)] {
    guard !appends else { return [] }
    let paths = relative(to: directory)
    return paths.named.prefix(paths.stdout == paths.stderr ? 1 : 2).filter { _, path in
      path.hasPrefix("/") && !path.hasPrefix("/dev/")
        && Self.placeholder(in: path, otherThan: ["job", "index"]) == nil
    }
  }

  /// A file that each task of a job would empty when it starts. `nil`: there is none.
  fileprivate var fileSharedByTasks: (key: String, file: String)? {
    guard !appends else { return nil }
    return named.first { _, file in
      // Devices such as /dev/null have nothing to lose.
      !file.hasPrefix("/dev/") && !Self.distinctPlaceholders.contains { file.contains("%{" + $0) }
    }
  }
}

extension JobSpec {
  /// Rejects files that several tasks would empty, so that only the output of the last one would be left.
  func validateOutputFiles() throws(Refusal) {
    guard templates.contains(where: { $0.outputFiles != .none }) else { return }
    try validateOutputFilesAcrossEntries()
    let fileSharedByTasks = templates.map(\.outputFiles.fileSharedByTasks)
    guard fileSharedByTasks.contains(where: { $0 != nil }) else { return }
    var counts = [Int](repeating: 0, count: templates.count)
    var arrays = arrays[...]
    for entry in 0..<entryCount {
      let array = arrays.first?.entry == UInt32(entry) ? arrays.popFirst() : nil
      let template = Int(taskTemplates[entry])
      counts[template] += array.map { $0.runs.reduce(0) { $0 + Int($1.count) } } ?? 1
      if counts[template] > 1, let (key, file) = fileSharedByTasks[template] {
        throw Refusal(
          .invalid,
          field: "tasks[\(entry)].\(key)",
          "several tasks would overwrite the file \(file.quoted)",
          hint: "add %{index} or %{task} to the name, or append to the file"
        )
      }
    }
  }

  private func validateOutputFilesAcrossEntries() throws(Refusal) {
    typealias Writer = (entry: Int, key: String, indices: ClosedRange<UInt64>)
    guard entryCount > 1 else { return }
    // Templates refer to paths by number, so that a long path isn't hashed for each entry.
    var numbers: [String: Int] = [:]
    var files: [(path: String, hasIndex: Bool, writers: [Writer])] = []
    let filesByTemplate = templates.map { template in
      template.outputFiles.emptiedPaths(in: template.directory).map { key, path in
        if let number = numbers[path] { return (key, number) }
        numbers[path] = files.count
        files.append((path, path.contains("%{index"), []))
        return (key, files.count - 1)
      }
    }
    var arrays = arrays[...]
    for entry in 0..<entryCount {
      let array = arrays.first?.entry == UInt32(entry) ? arrays.popFirst() : nil
      for (key, number) in filesByTemplate[Int(taskTemplates[entry])] {
        for indices in files[number].hasIndex ? array?.knownIndices ?? [] : [0...0] {
          files[number].writers.append((entry, key, indices))
        }
      }
    }
    for file in files {
      let writers = file.writers.sorted { $0.indices.lowerBound < $1.indices.lowerBound }
      for (first, second) in zip(writers, writers.dropFirst()) where first.indices.overlaps(second.indices) {
        let names = "\(taskNames[first.entry].quoted) and \(taskNames[second.entry].quoted)"
        throw Refusal(
          .invalid,
          field: "tasks[\(second.entry)].\(second.key)",
          "the tasks \(names) would both overwrite the file \(file.path.quoted)",
          hint: "add %{task} to the name, or append to the file"
        )
      }
    }
  }
}

extension TaskArray {
  /// Disjoint ranges of indices. A run with gaps contributes only its first index, which bounds the work.
  fileprivate var knownIndices: [ClosedRange<UInt64>] {
    runs.map { UInt64($0.first)...($0.step == 1 ? $0.last : UInt64($0.first)) }
  }
}

extension TaskView {
  /// The file to which an attempt writes a stream. Relative paths start at its sandbox. `nil`: Reeve keeps the
  /// output.
  package func outputFile(isStderr: Bool, of attempt: AttemptID, on node: String) -> String? {
    guard let file = isStderr ? outputFiles.stderr : outputFiles.stdout else { return nil }
    return Placeholders(job: job, task: name, attempt: attempt, index: index, value: nil, node: node).expand(
      file
    )
  }
}
