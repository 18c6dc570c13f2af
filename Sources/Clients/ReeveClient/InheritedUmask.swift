import Glibc

/// The umask of this process. `nil`: `/proc` is missing.
///
/// umask(2) can only read it by changing it, which would affect the files of other threads.
package func currentUmask() -> UInt32? {
  let file = open("/proc/self/status", O_RDONLY | O_CLOEXEC)
  guard file >= 0 else { return nil }
  defer { close(file) }
  // It is the second line.
  var bytes = [UInt8](repeating: 0, count: 128)
  let count = max(0, read(file, &bytes, 128))
  let label = "Umask:\t".utf8
  let line = bytes[..<count].split(separator: UInt8(ascii: "\n")).first { $0.starts(with: label) }
  return line.flatMap { UInt32(String(decoding: $0.dropFirst(label.count), as: UTF8.self), radix: 8) }
}
