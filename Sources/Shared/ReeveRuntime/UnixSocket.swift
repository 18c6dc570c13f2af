import Glibc

/// Opens blocking Unix stream sockets, with paths of any length.
package enum UnixSocket {
  package struct Failure: Error, CustomStringConvertible {
    /// The value of `errno`.
    package var code = errno
    package var description: String { String(cString: strerror(code)) }
  }

  /// An accepted connection, with the process and the user that have opened it.
  package struct Peer: Sendable {
    package let descriptor: Int32
    package let process: Int32
    package let user: UInt32
  }

  /// `O_PATH`, which the module Glibc lacks. This flag works without permission to read the directory.
  private static let pathOnly: Int32 = 0o10000000
  /// The size of `sun_path` without the final NUL.
  private static let longestAddress = 107

  /// - Returns: A descriptor that the caller must close.
  package static func connect(to path: String) throws(Failure) -> Int32 {
    try open(path) { Glibc.connect($0, $1, $2) == 0 }
  }

  /// Replaces any socket at the path in one step. Clients never find it missing or with another mode.
  ///
  /// Only one process at a time may call this for a path.
  /// - Returns: A descriptor that the caller must close.
  package static func listen(at path: String, mode: UInt32) throws(Failure) -> Int32 {
    let next = path + ".new"
    unlink(next)
    return try open(next) {
      bind($0, $1, $2) == 0 && chmod(next, mode) == 0 && Glibc.listen($0, SOMAXCONN) == 0
        && rename(next, path) == 0
    }
  }

  /// Waits for the next connection. The caller must close its descriptor.
  package static func accept(from listener: Int32) -> Peer {
    while true {
      let file = Glibc.accept(listener, nil, nil)
      // The layout of `struct ucred`.
      var peer: (process: Int32, user: UInt32, group: UInt32) = (0, .max, .max)
      var size = socklen_t(MemoryLayout.size(ofValue: peer))
      if fcntl(file, F_SETFD, FD_CLOEXEC) == 0, getsockopt(file, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 {
        return Peer(descriptor: file, process: peer.process, user: peer.user)
      }
      // Without free descriptors, the loop would use a whole CPU.
      if file < 0 { usleep(10_000) } else { close(file) }
    }
  }

  private static func open(
    _ path: String,
    _ setUp: (Int32, UnsafePointer<sockaddr>, socklen_t) -> Bool
  ) throws(Failure) -> Int32 {
    var shortPath = path
    var directory = Int32(-1)
    defer { if directory >= 0 { close(directory) } }
    if path.utf8.count > longestAddress, let slash = path.lastIndex(of: "/") {
      // The path is too long for a socket address. The open directory gives it a short one.
      directory = Glibc.open(String(path[...slash]), pathOnly | O_DIRECTORY | O_CLOEXEC)
      guard directory >= 0 else { throw Failure() }
      shortPath = "/proc/self/fd/\(directory)\(path[slash...])"
    }
    guard shortPath.utf8.count <= longestAddress else { throw Failure(code: ENAMETOOLONG) }
    let file = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    guard file >= 0 else { throw Failure() }
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: shortPath.utf8) }
    let isOpen = withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        setUp(file, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
      }
    }
    guard isOpen else {
      let failure = Failure()
      close(file)
      throw failure
    }
    return file
  }
}
