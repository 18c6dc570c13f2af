import Foundation

/// The umask of this process. `nil`: `/proc` is missing.
///
/// umask(2) can only read it by changing it, which would affect the files of other threads.
package func currentUmask() -> UInt32? {
  let status = String(
    decoding: FileManager.default.contents(atPath: "/proc/self/status") ?? Data(),
    as: UTF8.self
  )
  let label = "Umask:\t"
  let line = status.split(separator: "\n").first { $0.hasPrefix(label) }
  return line.flatMap { UInt32($0.dropFirst(label.count), radix: 8) }
}
