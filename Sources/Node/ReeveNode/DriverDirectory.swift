import Glibc
import ReeveProcess

/// The files that a node keeps for its drivers, in `drivers` in the node's directory.
///
/// Users can pass through all directories, but only the agent can create files in them.
package struct DriverDirectory: Sendable {
  private let path: String
  /// The directory that contains the node's directory, and those of other nodes with the same data directory.
  package let nodes: String

  /// The longest report of a driver in bytes.
  private static let reportMax = 2_000

  package init(in directory: String) throws(FileError) {
    path = "\(directory)/drivers"
    nodes = String(directory[..<(directory.lastIndex(of: "/") ?? directory.startIndex)])
    for directory in [path, sockets, "\(path)/attempts", "\(path)/usage", "\(path)/caches", "\(path)/states"]
    {
      try Files.makePassage(directory)
    }
  }

  /// The directory with the sockets for containers. A mount of a socket itself would be useless after a
  /// restart of the agent.
  package var sockets: String { "\(path)/sockets" }

  /// The table of images.
  package var imageTable: String { "\(path)/images" }

  /// Creates the directory for a driver's images, which belongs to the account that runs the driver.
  package func cache(of driver: String, for account: Account?) throws(FileError) -> String {
    try makeDirectory("\(path)/caches/\(Self.cacheName(of: driver, for: account))", for: account)
  }

  package static func cacheName(of driver: String, for account: Account?) -> String {
    "\(driver).\(account?.user ?? geteuid())"
  }

  /// The files that the user of an attempt can write to. `name` is that of the attempt's file.
  package func paths(of attempt: String, withFile name: String) -> [String] {
    ["\(path)/states/\(attempt)", "\(path)/usage/\(attempt)", "\(path)/attempts/\(name)"]
  }

  /// Creates the directory in which a driver's `run` leaves files for its `exec`. No container mounts it.
  package func makeStateDirectory(of attempt: String, for account: Account?) throws(FileError) -> String {
    try makeDirectory("\(path)/states/\(attempt)", for: account)
  }

  private func makeDirectory(_ directory: String, for account: Account?) throws(FileError) -> String {
    try Files.makeDirectory(directory)
    if let account, lchown(directory, account.user, account.groups[0]) != 0 {
      throw FileError(action: "change the owner of \(directory) to \(account.name)", errno: errno)
    }
    return directory
  }

  /// The names of the files of all attempts.
  package func attemptFiles() throws(FileError) -> [String] { try Files.list("\(path)/attempts") }

  /// Creates the file in which a driver reports why an attempt has failed.
  /// - Returns: its path.
  package func makeAttemptFile(_ name: String, for account: Account?) throws(FileError) -> String {
    try makeFile("\(path)/attempts/\(name)", for: account)
  }

  /// Creates the file in which a driver reports the usage of an attempt.
  /// - Returns: its path.
  package func makeUsageFile(of attempt: String, for account: Account?) throws(FileError) -> String {
    try makeFile("\(path)/usage/\(attempt)", for: account)
  }

  private func makeFile(_ file: String, for account: Account?) throws(FileError) -> String {
    try Files.makeEmptyFile(file)
    if let account, lchown(file, account.user, account.groups[0]) != 0 {
      throw FileError(action: "change the owner of \(file) to \(account.name)", errno: errno)
    }
    return file
  }

  /// The last line in the file of an attempt. `nil`: there is none.
  package func report(in name: String) -> String? {
    ProgramResult.lastLine(of: head(of: name, in: "attempts"))
  }

  /// The text in the usage file of an attempt.
  package func usage(of attempt: String) -> String {
    String(decoding: head(of: attempt, in: "usage"), as: UTF8.self)
  }

  private func head(of name: String, in folder: String) -> [UInt8] {
    let file = Files.open(name, in: "\(path)/\(folder)", O_RDONLY)
    guard file >= 0 else { return [] }
    defer { close(file) }
    var bytes = [UInt8](repeating: 0, count: Self.reportMax)
    let count = max(0, read(file, &bytes, bytes.count))
    return Array(bytes[..<count])
  }

  /// Removes the file of an attempt, its usage file and its state.
  package func removeAttemptFile(_ name: String, of attempt: String) {
    DirectoryRemoval.remove("\(path)/states/\(attempt)", in: "\(path)/states")
    unlink("\(path)/usage/\(attempt)")
    unlink("\(path)/attempts/\(name)")
  }
}
