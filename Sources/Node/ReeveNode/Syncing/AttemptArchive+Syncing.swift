import Glibc
package import ReeveModel

extension AttemptArchive {
  /// Blocks until the output of an ended attempt is durable, with all directories on its path.
  package func sync(task: String, attempt: AttemptID) throws(FileError) {
    try sync([ArchivedAttempt(attempt, of: task, hasFailed: false)])
  }

  func sync(_ attempts: [ArchivedAttempt]) throws(FileError) {
    do { try GroupSync.shared.sync(pathsToSync(of: attempts)) } catch {
      // A group is renamed when it is closed.
      guard error.errno == ENOENT else { throw error }
      try GroupSync.shared.sync(pathsToSync(of: attempts))
    }
  }

  private func storedPaths(task: String, attempt: AttemptID) -> [String] {
    var files = OutputLog.Stream.allCases.compactMap { stream -> String? in
      switch source(of: stream, task: task, attempt: attempt) {
      case .file(let directory, let name): "\(directory)/\(name)"
      case .pack(let path, _): path
      case nil: nil
      }
    }
    if let work = workDirectory(task: task, attempt: attempt), Files.isUsableDirectory(work) {
      files.append(work)
    }
    return files
  }

  private func pathsToSync(of attempts: [ArchivedAttempt]) -> [String] {
    var paths: Set<String> = []
    for file in Set(attempts.flatMap { storedPaths(task: $0.task, attempt: $0.id) }) {
      var parts = file.dropFirst(root.count).split(separator: "/")
      repeat { paths.insert(([root[...]] + parts).joined(separator: "/")) } while parts.popLast() != nil
    }
    // Files come before their directories, whose syncs then have nothing left to write.
    return paths.sorted(by: >)
  }
}
