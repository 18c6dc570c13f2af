import Glibc
package import ReeveModel

/// A link in a sandbox to a file of the store.
///
/// The inode shows whether the task has replaced the link. The store may have dropped the file by then.
package struct SandboxLink: Hashable, Sendable {
  package var name: DataName
  package var inode: UInt64

  package init(_ name: DataName, inode: UInt64) {
    self.name = name
    self.inode = inode
  }
}

// Links input files into sandboxes.
extension DataStore {
  /// Links files of the store into a sandbox under their paths. The files are read-only.
  ///
  /// Files of shared directories become symbolic links, all others hard links. Check the former with
  /// `dropChanged` first, because their file system may not answer.
  /// - Throws: `.missing` or `.damaged` with the name of the first unusable file, or `.system`. All links are
  ///   removed again.
  package func link(_ names: [DataName], into sandbox: String) throws(DataError) -> [SandboxLink] {
    let files = SandboxFiles(root: sandbox)
    var links: [SandboxLink] = []
    do throws(DataError) {
      for name in names { links.append(try link(name, in: files)) }
    } catch {
      unlink(links, from: sandbox)
      throw error
    }
    return links
  }

  /// The path of a file that lies in a shared directory. `nil`: the store has it elsewhere, or not at all.
  package func sharedPath(of name: DataName) -> String? {
    row(name).flatMap { $0.isShared(in: directory) ? $0.path : nil }
  }

  private func link(_ name: DataName, in files: SandboxFiles) throws(DataError) -> SandboxLink {
    guard let row = row(name) else { throw DataError(.missing, "\(name) not found in the node's store") }
    guard row.isShared(in: directory) || FileStamp(path: row.path) == row.stamp else { throw changed(name) }
    let (parent, last) = files.openParent(of: name.path, isMade: true)
    defer { if parent >= 0 { close(parent) } }
    var found = stat()
    guard parent >= 0,
      row.isShared(in: directory)
        ? symlinkat(row.path, parent, last) == 0 : linkat(AT_FDCWD, row.path, parent, last, 0) == 0,
      fstatat(parent, last, &found, AT_SYMLINK_NOFOLLOW) == 0
    else {
      throw DataError(
        .system,
        "can't create \(name.path.quoted) in the sandbox: \(String(cString: strerror(errno)))"
      )
    }
    return SandboxLink(name, inode: UInt64(found.st_ino))
  }

  /// Removes the links, so that only the task's own files remain. Links that the task has replaced stay.
  package func unlink(_ links: [SandboxLink], from sandbox: String) {
    let files = SandboxFiles(root: sandbox)
    for link in links { files.remove(link.name.path, inode: link.inode) }
  }
}
