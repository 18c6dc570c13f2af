import Glibc
package import ReeveModel

/// A link in a sandbox to a file of the store.
///
/// The stamp shows whether the task has replaced the link or changed the file. The store may have dropped the
/// file by then.
package struct SandboxLink: Hashable, Sendable {
  package var name: DataName
  var stamp: FileStamp

  package var inode: UInt64 { stamp.inode }
}

extension SandboxLink: LosslessStringConvertible {
  package var description: String { "\(stamp.inode) \(stamp.size) \(stamp.modifiedNanos) \(name)" }

  package init?(_ description: String) {
    let words = description.split(separator: " ", maxSplits: 3)
    guard words.count == 4, let inode = UInt64(words[0]), let size = Int64(words[1]),
      let nanos = Int64(words[2]), let name = try? DataName(parsing: String(words[3]))
    else { return nil }
    self.init(name: name, stamp: FileStamp(inode: inode, size: size, modifiedNanos: nanos))
  }
}

// Links input files into sandboxes.
extension DataStore {
  /// Links files of the store into a sandbox under their paths. The files are read-only.
  ///
  /// `shared` has the paths of files in shared directories. They become symbolic links, all others hard links.
  /// - Throws: `.missing` or `.damaged` with the name of the first unusable file, or `.system`. All links are
  ///   removed again.
  package func link(_ names: [DataName], shared: [DataName: String] = [:], into sandbox: String)
    throws(DataError) -> [SandboxLink]
  {
    let files = SandboxFiles(root: sandbox)
    var links: [SandboxLink] = []
    do throws(DataError) {
      for name in names {
        guard let row = row(name) else { throw DataError(.missing, "\(name) not found in the node's store") }
        guard FileStamp(path: row.path) == row.stamp else { throw changed(name) }
        let created = try link(name, in: files) { parent, last in
          changeLinks(of: name) { linkat(AT_FDCWD, row.path, parent, last, 0) }
        }
        links.append(created)
      }
      for (name, path) in shared { links.append(try link(name, in: files) { symlinkat(path, $0, $1) }) }
    } catch {
      unlink(links, from: sandbox)
      throw error
    }
    return links
  }

  private func link(_ name: DataName, in files: SandboxFiles, with create: (Int32, String) -> Int32)
    throws(DataError) -> SandboxLink
  {
    let (parent, last) = files.openParent(of: name.path, createsMissing: true)
    defer { if parent >= 0 { close(parent) } }
    var fileStatus = stat()
    guard parent >= 0, create(parent, last) == 0,
      fstatat(parent, last, &fileStatus, AT_SYMLINK_NOFOLLOW) == 0
    else {
      throw DataError(
        .system,
        "can't create \(name.path.quoted) in the sandbox: \(String(cString: strerror(errno)))"
      )
    }
    return SandboxLink(name: name, stamp: FileStamp(fileStatus))
  }

  /// Finds the linked files that were written to, and marks them as damaged.
  ///
  /// Root and the agent's own user can write to them. That also changes the file for its producer and for
  /// all other tasks on the node.
  package func markChanged(among links: [SandboxLink], in sandbox: String) -> [SandboxLink] {
    links.filter { link in
      revealWrites(to: link.name)
      guard let file = openLinkedFile(link, in: sandbox) else { return false }
      defer { close(file) }
      if FileStamp(file: file) == link.stamp || undoTouch(of: file, link) { return false }
      DamageMark.set(on: file)
      return true
    }
  }

  /// - Returns: `nil` if the store has the file unchanged, or if neither the store nor the sandbox has it.
  private func openLinkedFile(_ link: SandboxLink, in sandbox: String) -> Int32? {
    let path = Self.object(link.name, in: directory)
    let stored = FileStamp(path: path)
    guard stored != link.stamp else { return nil }
    let file =
      stored?.inode == link.inode
      ? open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
      : (try? SandboxFiles(root: sandbox).open(link.name.path)) ?? -1
    guard file >= 0 else { return nil }
    if FileStamp(file: file)?.inode == link.inode { return file }
    close(file)
    return nil
  }

  /// Restores the time of a file that still has its content, as after `touch`. Returns whether it has.
  private func undoTouch(of file: Int32, _ link: SandboxLink) -> Bool {
    guard let row = row(link.name), row.stamp == link.stamp, FileStamp(file: file)?.size == link.stamp.size,
      Self.isWhole(row.path, row.held.item)
    else { return false }
    let (seconds, nanos) = Int(link.stamp.modifiedNanos).quotientAndRemainder(dividingBy: 1_000_000_000)
    let time = timespec(tv_sec: seconds, tv_nsec: nanos)
    futimens(file, [time, time])
    return true
  }

  /// Removes the links, so that only the task's own files remain. Links that the task has replaced stay.
  package func unlink(_ links: [SandboxLink], from sandbox: String) {
    let files = SandboxFiles(root: sandbox)
    for link in links { changeLinks(of: link.name) { files.remove(link.name.path, inode: link.inode) } }
  }
}
