import CoreFoundation
import Foundation
import Glibc
package import ReeveModel

/// Checks that no other user can have chosen the content of a token file or a program.
///
/// A user that chooses the token of a master or an agent controls that process.
package enum FileTrust {
  /// The user of the server in the Debian package. The agent on the same machine runs as root.
  static let serverUser = "reeve"

  /// Checks the file if it exists, its directory, and the directory to which a link leads.
  package static func check(_ path: String) throws(Refusal) {
    let file = URL(filePath: path)
    for candidateFile in [file, file.resolvingSymlinksInPath()] {
      try check(directory: candidateFile.deletingLastPathComponent().path)
    }
    var fileStatus = stat()
    if stat(path, &fileStatus) == 0, !isTrusted(fileStatus.st_uid) {
      throw Refusal(
        .denied,
        field: "token",
        "the token file \"\(path)\" belongs to the user \(userName(of: fileStatus.st_uid)), who could "
          + "control the cluster",
        hint: "remove the file, or run `chown \(userName(of: geteuid())) \(path)` if you trust that user"
      )
    }
  }

  private static func check(directory: String) throws(Refusal) {
    var fileStatus = stat()
    // The caller reports a missing directory.
    guard stat(directory, &fileStatus) == 0 else { return }
    guard isTrusted(fileStatus.st_uid) else {
      throw Refusal(
        .denied,
        field: "token",
        "the directory \"\(directory)\" belongs to the user \(userName(of: fileStatus.st_uid)), who could "
          + "replace the token in it",
        hint: "start Reeve as that user, or use a directory of your own"
      )
    }
    if isWritableByOthers(fileStatus) {
      // Directories such as /tmp must stay writable.
      let repair = fileStatus.st_mode & S_ISVTX == 0 ? ", or run `chmod go-w \(directory)`" : ""
      throw Refusal(
        .denied,
        field: "token",
        "other users can write to \"\(directory)\" and could replace the token in it",
        hint: "use a directory of your own\(repair)"
      )
    }
  }

  private static func isTrusted(_ user: uid_t) -> Bool {
    user == 0 || user == geteuid() || (geteuid() == 0 && userName(of: user) == serverUser)
  }

  static func isWritableByOthers(_ file: stat) -> Bool {
    file.st_mode & S_IWOTH != 0 || (file.st_mode & S_IWGRP != 0 && !hasPrivateGroup(file))
  }

  /// Whether only the owner is in the file's group. With such groups, many systems use the umask 002.
  private static func hasPrivateGroup(_ file: stat) -> Bool {
    let owner = userName(of: file.st_uid)
    var entry = group()
    var entryPointer = UnsafeMutablePointer<group>?.none
    return withUnsafeTemporaryAllocation(of: CChar.self, capacity: 16_384) { buffer in
      guard let start = buffer.baseAddress,
        getgrgid_r(file.st_gid, &entry, start, buffer.count, &entryPointer) == 0,
        entryPointer != nil
      else { return false }
      return String(cString: entry.gr_name) == owner && entry.gr_mem.pointee == nil
    }
  }
}
