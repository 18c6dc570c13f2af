import Glibc

/// A symbolic link to the slots of a node, which keeps the `TMPDIR` of tasks short.
///
/// Python, MPI and Ray create Unix sockets there. The path of a socket has at most 107 bytes.
package struct ShortSlotsPath: Sendable {
  private let slots: String
  private let parent: String
  private let link: String

  /// Links to removed slots are deleted after this number of seconds. Agents renew theirs more often.
  private static let staleAfter = 3_600

  /// - Parameters:
  ///   - directory: the node's directory.
  ///   - parent: the directory for the links of all nodes of this user.
  package init(in directory: String, parent: String = usualParent) {
    slots = "\(directory)/slots"
    self.parent = parent
    link = "\(parent)/\(String(KeptAttempt.hash(slots) >> 24, radix: 36))"
  }

  /// `XDG_RUNTIME_DIR` isn't used, because it disappears at a logout.
  package static var usualParent: String { geteuid() == 0 ? "/run/reeve-tmp" : "/tmp/reeve-\(geteuid())" }

  /// The path of a slot's directory for temporary files. It is the long one if no link can be made safely.
  package func temporary(of slot: Slot) -> String {
    "\(isIntact || create() ? link : slots)/\(slot.number)/\(Slot.temporaryName)"
  }

  /// Keeps cleaners of `/tmp` from removing the link, and restores it for running tasks.
  package func renew() {
    if isIntact || create() { utimensat(AT_FDCWD, link, nil, AT_SYMLINK_NOFOLLOW) }
  }

  /// Deletes the links of nodes that no longer exist.
  package func removeStaleLinks() {
    guard isParentOwn else { return }
    for name in (try? Files.list(parent)) ?? [] {
      let path = "\(parent)/\(name)"
      var fileStatus = stat()
      var now = timespec()
      clock_gettime(CLOCK_REALTIME, &now)
      guard lstat(path, &fileStatus) == 0, fileStatus.st_mtim.tv_sec + Self.staleAfter < now.tv_sec else {
        continue
      }
      if stat(path, &fileStatus) != 0, errno == ENOENT { unlink(path) }
    }
  }

  /// Another user may have created the directory first.
  private var isParentOwn: Bool {
    var fileStatus = stat()
    return lstat(parent, &fileStatus) == 0 && fileStatus.st_uid == geteuid()
      && fileStatus.st_mode & (S_IFMT | 0o022) == S_IFDIR
  }

  private var isIntact: Bool {
    var target = [UInt8](repeating: 0, count: slots.utf8.count + 1)
    let count = readlink(link, &target, target.count)
    return count > 0 && target[..<count].elementsEqual(slots.utf8) && isParentOwn
  }

  private func create() -> Bool {
    if mkdir(parent, 0o711) == 0 { chmod(parent, 0o711) }
    guard isParentOwn else { return false }
    return symlink(slots, link) == 0 || isIntact
  }
}
