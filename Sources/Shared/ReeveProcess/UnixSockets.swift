package import Glibc

/// Connects to a Unix socket. A path that starts with `@` is abstract. `nil`: `errno` has the reason.
package func connectSocket(to path: String, type: __socket_type) -> Int32? {
  var address = sockaddr_un()
  address.sun_family = sa_family_t(AF_UNIX)
  let name = (path.first == "@" ? [0] + path.utf8.dropFirst() : Array(path.utf8))
    .prefix(MemoryLayout.size(ofValue: address.sun_path))
  withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name) }
  let file = socket(AF_UNIX, Int32(type.rawValue | SOCK_CLOEXEC.rawValue), 0)
  guard file >= 0 else { return nil }
  let size = socklen_t(MemoryLayout<sa_family_t>.size + name.count)
  let result = withUnsafePointer(to: &address) { pointer in
    pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { connect(file, $0, size) }
  }
  guard result != 0 else { return file }
  let reason = errno
  close(file)
  errno = reason
  return nil
}

/// The process at the other end of a connected Unix socket. 0: unknown, or in another PID namespace.
package func peerProcessID(of file: Int32) -> Int32 {
  // `struct ucred`: process, user and group.
  var credentials: (Int32, UInt32, UInt32) = (0, 0, 0)
  var size = socklen_t(MemoryLayout.size(ofValue: credentials))
  return getsockopt(file, SOL_SOCKET, SO_PEERCRED, &credentials, &size) == 0 ? credentials.0 : 0
}
