/// The steps to copy files from a sandbox to a directory of the user.
package struct FetchPlan: Hashable, Sendable {
  /// Something in the user's directory.
  package struct LocalFile: Hashable, Sendable {
    package var kind: TaskFile.Kind
    package var size: Int64
    package var modified: WallTime
    package var target: String
    /// Whether the file is known to be a copy from this sandbox.
    package var isFromSandbox = false

    package init(kind: TaskFile.Kind, size: Int64 = 0, modified: WallTime = .none, target: String = "") {
      self.kind = kind
      self.size = size
      self.modified = modified
      self.target = target
    }
  }

  /// A file that isn't fetched.
  package struct OmittedFile: Hashable, Sendable {
    package var path: String
    package var reason: String
    /// Whether the file can't be read. Otherwise it has no meaning on another machine.
    package var isFailure: Bool

    package init(path: String, reason: String, isFailure: Bool) {
      self.path = path
      self.reason = reason
      self.isFailure = isFailure
    }
  }

  package private(set) var directories: [String] = []
  package private(set) var files: [TaskFile] = []
  /// The paths of the first `files`, which are read to compare them with the user's files.
  ///
  /// Equal sizes and times prove nothing for files of other attempts, because clocks are coarse and programs set times.
  package private(set) var comparedPaths: Set<String> = []
  package private(set) var links: [TaskFile] = []
  /// Files that the user has already.
  package private(set) var unchanged = 0
  /// Paths at which the user has something else.
  package private(set) var conflicts: [String] = []
  package private(set) var omitted: [OmittedFile] = []

  /// The number of bytes to fetch.
  package var bytes: Int64 { Self.bytes(of: files[...]) }
  /// The number of bytes that need more space.
  package var newBytes: Int64 { Self.bytes(of: files.dropFirst(comparedPaths.count)) }

  /// The sum saturates, because sparse files can have any size.
  private static func bytes(of files: ArraySlice<TaskFile>) -> Int64 {
    files.reduce(0) { $0 + min(max($1.size, 0), Int64.max - $0) }
  }

  /// Whether the sandbox has nothing that can be fetched.
  package var isEmpty: Bool {
    directories.isEmpty && files.isEmpty && links.isEmpty && unchanged == 0 && conflicts.isEmpty
  }

  /// - Parameters:
  ///   - listedFiles: the files of the sandbox.
  ///   - overwrites: whether to replace other files of the user.
  ///   - local: returns what the user has in the place of a file. `nil`: nothing.
  package init(_ listedFiles: [TaskFile], overwrites: Bool, local: (TaskFile) -> LocalFile?) {
    let linkPaths = Set(listedFiles.lazy.filter { $0.kind == .link }.map(\.path))
    var comparedFiles: [TaskFile] = []
    for file in listedFiles {
      if let reason = Self.reasonToOmit(file, linkPaths) {
        omitted.append(OmittedFile(path: file.path, reason: reason, isFailure: !file.problem.isEmpty))
        continue
      }
      let localFile = local(file)
      if let localFile, localFile.isSame(as: file) {
        if file.kind == .file, !localFile.isFromSandbox {
          comparedFiles.append(file)
        } else if file.kind != .directory {
          unchanged += 1
        }
        continue
      }
      // A directory is never replaced, because it may contain much else.
      if let localFile, !overwrites || localFile.kind == .directory || file.kind == .directory {
        conflicts.append(file.path)
        continue
      }
      switch file.kind {
      case .directory: directories.append(file.path)
      case .link: links.append(file)
      case .file, .other: files.append(file)
      }
    }
    files = comparedFiles + files
    comparedPaths = Set(comparedFiles.map(\.path))
  }

  /// `nil`: the file can be fetched. `links` are the paths of all links.
  private static func reasonToOmit(_ file: TaskFile, _ links: Set<String>) -> String? {
    if !file.problem.isEmpty { return file.problem }
    // Only a malicious node lists files below a link. Several links together could lead anywhere.
    if !file.isPathValid || !links.isEmpty && file.parents.contains(where: links.contains) {
      return "its path leads out of the sandbox"
    }
    if file.kind == .link, !file.isTargetInside { return "a link to \(file.target.quoted)" }
    return file.kind == .other ? "a pipe, a socket or a device" : nil
  }
}

extension FetchPlan.LocalFile {
  fileprivate func isSame(as file: TaskFile) -> Bool {
    switch file.kind {
    case .directory: kind == .directory
    case .link: kind == .link && target == file.target
    case .file, .other: kind == .file && size == file.size && modified == file.modified
    }
  }
}
