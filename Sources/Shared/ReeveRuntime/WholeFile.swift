import Foundation
package import ReeveModel

/// Replaces a small file atomically and durably. Readers find either the old or the new content.
///
/// With `isShared`, other processes may write the file at the same time.
package func writeWhole(_ text: String, to path: String, mode: UInt32 = 0o600, isShared: Bool = false)
  throws(Refusal)
{
  let temporary = path + (isShared ? ".\(UInt32.random(in: 0 ... .max)).new" : ".new")
  let descriptor = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)
  guard descriptor >= 0 else { throw unwritable(path) }
  defer { close(descriptor) }
  guard write(descriptor, text, text.utf8.count) == text.utf8.count, fsync(descriptor) == 0,
    rename(temporary, path) == 0
  else {
    let refusal = unwritable(path)
    // An incomplete file is useless, and takes space on a full disk.
    unlink(temporary)
    throw refusal
  }
  // The new name is durable only with its directory. Users who can't read that get the atomic change alone.
  let parent = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "."
  let directory = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
  guard directory >= 0 else { return }
  defer { close(directory) }
  guard fsync(directory) == 0 || errno == EINVAL else { throw unwritable(path) }
}

private func unwritable(_ path: String) -> Refusal {
  Refusal(.unavailable, field: "data", "can't write \"\(path)\": \(String(cString: strerror(errno)))")
}
