import Glibc
import ReeveModel

/// The time at which a sandbox had got its uploaded files.
///
/// Files that have changed since then are the task's own. The change time can't be set by programs, unlike
/// the modification time. The mark is a file beside the sandbox. It lists the directories, because
/// moving one doesn't change the files in it.
package struct UploadMark: Sendable {
  private let time: timespec
  /// The `identity` of each uploaded directory.
  private let directories: Set<Substring>

  private static func path(of sandbox: String) -> String { "\(sandbox)/../uploaded" }

  /// `nil`: the sandbox has no uploaded files.
  init?(of sandbox: String) {
    var fileStatus = stat()
    guard lstat(Self.path(of: sandbox), &fileStatus) == 0, fileStatus.st_mode & S_IFMT == S_IFREG,
      let text = Files.text(Self.path(of: sandbox))
    else { return nil }
    time = fileStatus.st_ctim
    directories = Set(text.split(separator: "\0"))
  }

  /// Marks a sandbox whose uploaded files are complete.
  package static func set(on sandbox: String) throws(FileError) {
    // File systems count time in steps of up to 10 ms. Otherwise the last files would count as changed.
    usleep(20_000)
    var text = ""
    listDirectories(open(sandbox, SandboxFiles.directoryFlags), at: "", depth: 0, into: &text)
    let file = open(
      path(of: sandbox),
      O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC,
      0o600
    )
    defer { if file >= 0 { close(file) } }
    guard file >= 0, Files.write(ArraySlice(text.utf8), to: file) else {
      throw FileError(action: "create \(path(of: sandbox))", errno: errno)
    }
  }

  /// Closes `directory`.
  private static func listDirectories(
    _ directory: Int32,
    at path: String,
    depth: Int,
    into text: inout String
  ) {
    guard directory >= 0 else { return }
    text += "\(identity(of: directory, at: path))\0"
    Files.visit(directory) { name in
      guard depth < depthMax else { return }
      listDirectories(
        openat(directory, name, SandboxFiles.directoryFlags),
        at: join(path, name),
        depth: depth + 1,
        into: &text
      )
    }
  }

  private static func join(_ path: String, _ name: UnsafePointer<CChar>) -> String {
    (path.isEmpty ? "" : "\(path)/") + String(cString: name)
  }

  private static func identity(of directory: Int32, at path: String) -> Substring {
    var fileStatus = stat()
    fstat(directory, &fileStatus)
    return "\(fileStatus.st_ino) \(path)"
  }

  /// Whether the upload had this directory at this path. All files of other directories are the task's own.
  func isInPlace(_ directory: Int32, at path: String) -> Bool {
    directories.contains(Self.identity(of: directory, at: path))
  }

  /// Whether a file is an uploaded one. An unchanged directory can still contain changed files.
  func isUnchanged(_ fileStatus: stat) -> Bool {
    (fileStatus.st_ctim.tv_sec, fileStatus.st_ctim.tv_nsec) < (time.tv_sec, time.tv_nsec)
  }

  /// Whether the file at a path is an uploaded one that the task has neither changed nor moved.
  func isUnchanged(_ path: String, in files: SandboxFiles) -> Bool {
    let (parent, name) = files.openParent(of: path)
    guard parent >= 0 else { return false }
    defer { close(parent) }
    var fileStatus = stat()
    return fstatat(parent, name, &fileStatus, AT_SYMLINK_NOFOLLOW) == 0 && isUnchanged(fileStatus)
      && isInPlace(parent, at: path.rawPathParts.dropLast().joined(separator: "/"))
  }

  /// Deletes the unchanged files of an ended task, because each task has a copy of them.
  package static func removeUploads(from sandbox: String) {
    guard let mark = UploadMark(of: sandbox) else { return }
    let directory = open(sandbox, SandboxFiles.directoryFlags)
    if directory >= 0 { mark.clean(directory, at: "", depth: 0) }
    // All other files are the task's own. With the mark, the slot couldn't be used again.
    unlink(path(of: sandbox))
  }

  /// Deeper directories stay, because each level needs an open descriptor.
  private static let depthMax = 500

  /// Closes `directory`.
  private func clean(_ directory: Int32, at path: String, depth: Int) {
    guard isInPlace(directory, at: path) else {
      close(directory)
      return
    }
    Files.visit(directory) { name in
      var fileStatus = stat()
      guard fstatat(directory, name, &fileStatus, AT_SYMLINK_NOFOLLOW) == 0 else { return }
      guard fileStatus.st_mode & S_IFMT == S_IFDIR else {
        if isUnchanged(fileStatus) { unlinkat(directory, name, 0) }
        return
      }
      guard depth < Self.depthMax else { return }
      let next = openat(directory, name, SandboxFiles.directoryFlags)
      guard next >= 0 else { return }
      clean(next, at: Self.join(path, name), depth: depth + 1)
      // Fails if the directory has other files. An empty one that the task has made stays.
      if isUnchanged(fileStatus) { unlinkat(directory, name, AT_REMOVEDIR) }
    }
  }
}
