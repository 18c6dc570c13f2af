import CGlibc
import Glibc
import ReeveModel

/// Opens and lists paths beneath a directory. It follows the links that stay inside.
struct ConfinedTree: Sendable {
  enum Entry {
    case file(stat)
    case directory(stat)
    /// The reason, as the rest of a sentence.
    case unusable(String, mayHideFiles: Bool = false)
    case absent

    init(_ status: stat) {
      switch status.st_mode & S_IFMT {
      case S_IFREG: self = .file(status)
      case S_IFDIR: self = .directory(status)
      default: self = .unusable("isn't a regular file")
      }
    }
  }

  let root: String

  /// `O_PATH` of GNU's <fcntl.h>.
  private static let pathOnly: Int32 = 0o10_000_000
  static let circle = "is a link that forms a circle"

  /// - Returns: a descriptor, or -1 with `errno`. `EXDEV`: the path leaves the directory.
  func open(_ path: String, _ flags: Int32 = O_RDONLY | O_NONBLOCK | O_NOCTTY) -> Int32 {
    let directory = Glibc.open(root, Self.pathOnly | O_DIRECTORY | O_CLOEXEC)
    guard directory >= 0 else { return -1 }
    defer { close(directory) }
    let file = open_beneath(directory, path.isEmpty ? "." : path, flags | O_CLOEXEC)
    guard file < 0, [EXDEV, EAGAIN, ENOSYS, EPERM].contains(errno) else { return file }
    // The kernel rejects all absolute links, and old ones lack the call. The resolved path is opened without links.
    guard let base = Self.resolve(root), let parts = Self.resolve("\(root)/\(path)") else { return -1 }
    errno = EXDEV
    guard parts.starts(with: base) else { return -1 }
    let (parent, name) = SandboxFiles(root: "\(root)/.").openParent(
      of: parts.dropFirst(base.count).joined(separator: "/")
    )
    guard parent >= 0 else { return -1 }
    defer { close(parent) }
    return openat(parent, name.isEmpty ? "." : name, flags | O_NOFOLLOW | O_CLOEXEC)
  }

  private static func resolve(_ path: String) -> [String]? {
    guard let resolved = realpath(path, nil) else { return nil }
    defer { free(resolved) }
    return String(cString: resolved).rawPathParts.filter { !$0.isEmpty }
  }

  func entry(at path: String) -> Entry {
    var status = stat()
    let file = open(path, Self.pathOnly)
    defer { if file >= 0 { close(file) } }
    if file >= 0, fstat(file, &status) == 0 { return Entry(status) }
    switch errno {
    case ENOENT, ENOTDIR: return .absent
    case EXDEV: return .unusable("follows a link that leaves the shared directory", mayHideFiles: true)
    case ELOOP: return .unusable(Self.circle)
    default: return Self.unreadable
    }
  }

  private static var unreadable: Entry {
    .unusable("can't be read: \(String(cString: strerror(errno)))", mayHideFiles: true)
  }

  /// Calls `body` with the path of each matching entry of a directory, and says whether it is a link.
  ///
  /// If the directory can't be read, `body` gets its own path.
  func visit(
    _ path: String,
    matching pattern: PathPattern? = nil,
    while isWanted: () -> Bool = { true },
    _ body: (String, Entry, _ isLink: Bool) -> Void
  ) {
    let directory = open(path, O_RDONLY | O_DIRECTORY)
    guard directory >= 0 else { return body(path, Self.unreadable, false) }
    let prefix = path.isEmpty ? "" : "\(path)/"
    let isComplete = Files.visit(directory, while: isWanted) { name in
      // This directory belongs to the file system, and only root can read it.
      guard strcmp(name, "lost+found") != 0, pattern?.matches(String(cString: name)) != false else { return }
      guard let child = String(validatingCString: name).map({ prefix + $0 }) else {
        return body(
          prefix + String(cString: name),
          .unusable("has a name that isn't UTF-8", mayHideFiles: true),
          false
        )
      }
      var status = stat()
      guard fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else {
        return body(child, errno == ENOENT ? .absent : Self.unreadable, false)
      }
      guard status.st_mode & S_IFMT == S_IFLNK else { return body(child, Entry(status), false) }
      let target = entry(at: child)
      if case .absent = target { return body(child, .unusable("is a link to a missing file"), true) }
      body(child, target, true)
    }
    if !isComplete { body(path, Self.unreadable, false) }
  }

  /// With `earlier`, another directory than that one counts as unreadable.
  func probe(_ path: String, expecting earlier: stat? = nil) -> DirectoryProbe {
    let directory = open(path, O_RDONLY | O_DIRECTORY)
    guard directory >= 0 else { return errno == ENOENT || errno == ENOTDIR ? .absent : .unreadable }
    var status = stat()
    var system = statvfs()
    let isKnown = fstat(directory, &status) == 0 && fstatvfs(directory, &system) == 0
    // The number of the device can change with each boot.
    let identity = UInt64(status.st_ino).mixed(with: 0).mixed(with: system.f_fsid)
      .mixed(with: get_creation_time(directory))
    var isEmpty = true
    let isReadable = Files.visit(directory, while: { isEmpty }) { _ in isEmpty = false }
    guard isKnown, isReadable, earlier?.isSameFile(as: status) != false else { return .unreadable }
    return DirectoryProbe(identity: identity, isEmpty: isEmpty)
  }
}

extension stat {
  /// See `SharedFile.stamp`. Programs can restore the modification time, but not the change time.
  ///
  /// The lower half stays the same if the file only gets another owner, mode or name.
  var dataSetStamp: UInt64 {
    writeStamp.mixed(with: st_ctim.tv_sec).mixed(with: st_ctim.tv_nsec) << 32 | writeStamp >> 32
  }

  private var writeStamp: UInt64 {
    UInt64(st_ino).mixed(with: 0).mixed(with: st_size).mixed(with: st_mtim.tv_sec).mixed(
      with: st_mtim.tv_nsec
    )
  }

  func isSameFile(as other: stat) -> Bool { st_ino == other.st_ino && st_dev == other.st_dev }
}

extension UInt64 {
  fileprivate func mixed(with number: some BinaryInteger) -> UInt64 {
    var mixer = SeededRandom(self ^ UInt64(truncatingIfNeeded: number))
    return mixer.next()
  }
}
