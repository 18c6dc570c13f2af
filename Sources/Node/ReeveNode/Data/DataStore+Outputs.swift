import Glibc
package import ReeveModel

// Publishes the output files of tasks.
extension DataStore {
  /// Publishes files of a sandbox as data, during the task or at its end.
  ///
  /// The files also stay in the sandbox and become read-only. If one pattern matches nothing, no file is
  /// published.
  /// - Parameters:
  ///   - patterns: paths that may contain `*`, `?` and `[…]`.
  ///   - sandbox: the sandbox's directory.
  ///   - set: the job's data set.
  ///   - origin: the attempt that wrote the files.
  ///   - limit: ends the reading of the files early.
  /// - Returns: the published data.
  /// - Throws: `.missing` if a file doesn't exist or isn't a regular file of this sandbox.
  package func publish(
    _ patterns: [String],
    from sandbox: String,
    set: String,
    origin: AttemptID,
    limit: ReadingLimit = ReadingLimit()
  ) throws(DataError) -> [HeldData] {
    let files = SandboxFiles(root: sandbox)
    var paths: [String] = []
    var seenPaths: Set<String> = []
    for pattern in patterns {
      var matchingPaths = try files.paths(matching: pattern)
      // Otherwise old results in the user's directory would count as outputs of each task.
      if PathPattern.hasWildcard(pattern), let upload = UploadMark(of: sandbox) {
        matchingPaths.removeAll { upload.isUnchanged($0, in: files) }
      }
      guard !matchingPaths.isEmpty else { throw missing(pattern, in: files) }
      paths += matchingPaths.filter { seenPaths.insert($0).inserted }
    }
    do throws(Refusal) { try WrittenFile.checkSize(of: paths) } catch {
      throw DataError(.missing, error.text)
    }
    var rows: [Row] = []
    var limit = limit
    do throws(DataError) {
      for path in paths { rows.append(try stage(path, of: files, set: set, origin: origin, &limit)) }
    } catch {
      for row in rows { Glibc.unlink(row.path) }
      throw error
    }
    for row in rows { try install(row) }
    return rows.map(\.held)
  }

  private func missing(_ pattern: String, in files: SandboxFiles) -> DataError {
    // If the path exists but isn't a regular file, `open` throws a better description.
    do throws(DataError) { close(try files.open(pattern)) } catch { return error }
    return DataError(.missing, "\(pattern.quoted) not found")
  }

  /// Computes the checksum of a file and links it into `incoming`.
  private func stage(
    _ path: String,
    of files: SandboxFiles,
    set: String,
    origin: AttemptID,
    _ limit: inout ReadingLimit
  ) throws(DataError) -> Row {
    let name: DataName
    do throws(Refusal) { name = try DataName(set: set, path: path).bound(to: origin) } catch {
      throw DataError(.missing, error.message)
    }
    let file = try files.openOwn(path)
    defer { close(file) }
    // Makes the file read-only, because published content must not change. Programs stay executable.
    var fileStatus = stat()
    let isExecutable = fstat(file, &fileStatus) == 0 && fileStatus.st_mode & S_IXUSR != 0
    _ = fchmod(file, isExecutable ? 0o555 : 0o444)
    // Otherwise the tasks' user could make the file writable again.
    _ = fchown(file, geteuid(), gid_t.max)
    var sum = RunningChecksum()
    let size = try limit.read(file, called: path, into: &sum)
    guard let stamp = FileStamp(file: file), stamp.size == size else {
      throw DataError(.damaged, "\(path.quoted) changed while it was read")
    }
    let staged = "\(directory)/incoming/\(Self.fileName(of: name))-\(origin)"
    Glibc.unlink(staged)
    // Links the opened file instead of its name. The task may have replaced it meanwhile.
    guard linkat(AT_FDCWD, "/proc/self/fd/\(file)", AT_FDCWD, staged, AT_SYMLINK_FOLLOW) == 0 else {
      throw DataError(.system, "\(path.quoted) can't be linked: \(String(cString: strerror(errno)))")
    }
    let item = DataItem(name: name, size: size, checksum: try sum.value())
    if let storedItem = row(name)?.held.item, storedItem != item {
      Glibc.unlink(staged)
      throw DataError(
        .damaged,
        "\(path.quoted) differs from the file that the task published earlier; use a new name for "
          + "new content"
      )
    }
    return Row(held: HeldData(item, isCopy: false), stamp: stamp, path: staged)
  }
}
