import Glibc
import ReeveProcess

/// The files that a node keeps for its drivers, in `drivers` in the node's directory.
///
/// Users can pass through all directories, but only the agent can create files in them.
package struct DriverDirectory: Sendable {
  private let path: String

  /// The longest report of a driver in bytes.
  private static let reportMax = 2_000

  package init(in directory: String) throws(FileError) {
    path = "\(directory)/drivers"
    for one in [path, sockets, "\(path)/attempts", "\(path)/caches"] { try Files.makePassage(one) }
  }

  /// The directory with the sockets for containers. A mount of a socket itself would be useless after a
  /// restart of the agent.
  package var sockets: String { "\(path)/sockets" }

  /// The table of images.
  package var imageTable: String { "\(path)/images" }

  /// Creates the directory for a driver's images, which belongs to the account that runs the driver.
  package func cache(of driver: String, for account: Account?) throws(FileError) -> String {
    let cache = "\(path)/caches/\(driver).\(account?.user ?? geteuid())"
    try Files.makeDirectory(cache)
    if let account, lchown(cache, account.user, account.groups[0]) != 0 {
      throw FileError(action: "change the owner of \(cache) to \(account.name)", errno: errno)
    }
    return cache
  }

  /// The names of the files of all attempts.
  package func attemptFiles() throws(FileError) -> [String] { try Files.list("\(path)/attempts") }

  /// Creates the file in which a driver reports why an attempt has failed.
  /// - Returns: its path.
  package func makeAttemptFile(_ name: String, for account: Account?) throws(FileError) -> String {
    let file = "\(path)/attempts/\(name)"
    try Files.makeEmptyFile(file)
    if let account, lchown(file, account.user, account.groups[0]) != 0 {
      throw FileError(action: "change the owner of \(file) to \(account.name)", errno: errno)
    }
    return file
  }

  /// The last line in the file of an attempt. `nil`: there is none.
  package func report(in name: String) -> String? {
    let file = Files.open(name, in: "\(path)/attempts", O_RDONLY)
    guard file >= 0 else { return nil }
    defer { close(file) }
    var bytes = [UInt8](repeating: 0, count: Self.reportMax)
    let count = max(0, read(file, &bytes, bytes.count))
    return ProgramResult.lastLine(of: Array(bytes[..<count]))
  }

  package func removeAttemptFile(_ name: String) { unlink("\(path)/attempts/\(name)") }
}
