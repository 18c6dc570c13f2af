package import Glibc
import Synchronization

/// Ports of the loopback device.
package enum Loopback {
  /// The UDP sockets that claim the latest ports of `freePorts`.
  private static let claims = Mutex<[Int32]>([])
  /// Each claim costs a descriptor. Older ones belong to clusters that have ended.
  private static let claimsMax = 200

  /// Returns free ports that the kernel never assigns automatically, so that a stopped role keeps its port.
  ///
  /// A port looks free until its role listens, and during a restart. This process therefore binds the UDP port with
  /// the same number, and other callers skip it.
  package static func freePorts(_ count: Int) -> [Int] {
    var ports: [Int] = []
    while ports.count < count {
      let port = Int.random(in: 22_000..<32_000)
      guard let claim = boundSocket(SOCK_DGRAM.rawValue, port: port) else { continue }
      claims.withLock { claims in
        claims.append(claim)
        if claims.count > claimsMax { close(claims.removeFirst()) }
      }
      guard let probe = boundSocket(SOCK_STREAM.rawValue, port: port) else { continue }
      close(probe)
      ports.append(port)
    }
    return ports
  }

  private static func boundSocket(_ type: UInt32, port: Int) -> Int32? {
    let descriptor = socket(AF_INET, Int32(type | SOCK_CLOEXEC.rawValue), 0)
    if withAddress(port: port, { bind(descriptor, $0, $1) }) == 0 { return descriptor }
    close(descriptor)
    return nil
  }

  package struct ListenFailure: Error, CustomStringConvertible {
    package let description: String
  }

  /// Listens on a port that the kernel chooses.
  /// - Returns: the socket, which the caller must close, and its port.
  package static func listen() throws(ListenFailure) -> (descriptor: Int32, port: Int) {
    let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0, withAddress(port: 0, { bind(descriptor, $0, $1) }) == 0,
      Glibc.listen(descriptor, 128) == 0
    else {
      defer { close(descriptor) }
      throw ListenFailure(description: "cannot listen on 127.0.0.1: \(String(cString: strerror(errno)))")
    }
    var address = sockaddr_in()
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    _ = withUnsafeMutablePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(descriptor, $0, &length) }
    }
    return (descriptor, Int(in_port_t(bigEndian: address.sin_port)))
  }

  /// Passes the address of a port to `bind` or `connect`.
  /// - Returns: the result of `body`.
  package static func withAddress(
    port: Int,
    _ body: (UnsafePointer<sockaddr>, socklen_t) -> Int32
  ) -> Int32 {
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = in_port_t(port).bigEndian
    address.sin_addr.s_addr = in_addr_t(INADDR_LOOPBACK).bigEndian
    return withUnsafePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        body($0, socklen_t(MemoryLayout<sockaddr_in>.size))
      }
    }
  }
}
