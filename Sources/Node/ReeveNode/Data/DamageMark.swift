import Glibc

/// Marks a published file that a task has changed, under all its names.
///
/// The mark is the sticky bit without write permission. Linux gives that bit no meaning for regular files.
enum DamageMark {
  static func set(on file: Int32) { fchmod(file, mode(of: file) & 0o555 | S_ISVTX) }

  static func isSet(on file: Int32) -> Bool { mode(of: file) & (S_ISVTX | 0o222) == S_ISVTX }

  private static func mode(of file: Int32) -> mode_t {
    var status = stat()
    return fstat(file, &status) == 0 ? status.st_mode : 0
  }
}
