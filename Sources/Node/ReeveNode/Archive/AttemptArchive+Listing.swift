import Glibc
package import ReeveModel

// Lists what the archive has, so that it can be copied.
extension AttemptArchive {
  /// The outputs and sandboxes of some jobs. `nil`: those of all jobs.
  /// - Throws: if a directory or a pack can't be read.
  package func items(of jobs: Set<JobID>? = nil) throws(FileError) -> Set<KeptItem> {
    while true {
      let listedGroups = groups
      var items: Set<KeptItem> = []
      for group in listedGroups { try addItems(of: jobs, in: group, to: &items) }
      // A group is renamed when it is closed.
      if Set(listedGroups).isSubset(of: groups) { return items }
    }
  }

  /// Whether the archive has an output or a sandbox.
  package func has(_ item: KeptItem) -> Bool {
    guard let attempt = item.attempt else { return false }
    if item.isSandbox { return workDirectory(task: attempt.task, attempt: attempt.id) != nil }
    return OutputLog.Stream.allCases.contains {
      source(of: $0, task: attempt.task, attempt: attempt.id) != nil
    }
  }

  private func addItems(of jobs: Set<JobID>?, in group: FileGroup, to items: inout Set<KeptItem>)
    throws(FileError)
  {
    let path = "\(root)/\(group.directoryName)"
    let chosenNames = jobs?.map { KeptAttempt.directoryName($0.text) }
    func attempt(_ id: AttemptID, inJob name: String) -> ArchivedAttempt {
      ArchivedAttempt(id, of: KeptAttempt.name(ofDirectory: name), hasFailed: group.hasFailed)
    }
    func jobNames(in part: String) throws(FileError) -> [String] {
      if let chosenNames { return chosenNames }
      // Other names belong to no job.
      return try Self.names(in: "\(path)/\(part)").filter {
        (try? JobID(KeptAttempt.name(ofDirectory: $0)).validate()) != nil
      }
    }
    for job in try jobNames(in: "output") {
      for id in try Self.attempts(inPack: "\(path)/output/\(job)") {
        items.insert(.output(attempt(id, inJob: job)))
      }
    }
    for job in try jobNames(in: "files") {
      for name in try Self.names(in: "\(path)/files/\(job)") {
        let ending = [".stdout", ".stderr", ".slot"].first { name.hasSuffix($0) } ?? ""
        guard let id = AttemptID(text: name.dropLast(ending.count)) else { continue }
        if ending.isEmpty || ending == ".slot" { items.insert(.sandbox(attempt(id, inJob: job))) }
        let output = KeptItem.output(attempt(id, inJob: job))
        if !ending.isEmpty, ending != ".slot" || has(output) { items.insert(output) }
      }
    }
  }

  private static func names(in directory: String) throws(FileError) -> [String] {
    do { return try Files.list(directory) } catch {
      // A damaged slot may have become a group, with any files.
      guard [ENOENT, ENOTDIR].contains(error.errno) else { throw error }
      return []
    }
  }

  private static func attempts(inPack path: String) throws(FileError) -> [AttemptID] {
    let file = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
    guard file >= 0 else {
      guard [ENOENT, ENOTDIR, ELOOP].contains(errno) else {
        throw FileError(action: "open \(path)", errno: errno)
      }
      return []
    }
    defer { close(file) }
    var index = OutputPack.Index()
    index.update(from: file)
    return index.attempts
  }
}
