import Foundation
import Glibc
import ReeveFaults

/// Sockets on the loopback device.
enum Sockets {
  static func connect(to port: Int) -> Int32? {
    let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
    guard Loopback.withAddress(port: port, { Glibc.connect(descriptor, $0, $1) }) == 0 else {
      Glibc.close(descriptor)
      return nil
    }
    setNoDelay(descriptor)
    return descriptor
  }

  /// The next connection and the port from which it comes.
  static func accept(_ listener: Int32) -> (descriptor: Int32, port: Int)? {
    var address = sockaddr_in()
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    let descriptor = withUnsafeMutablePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        Glibc.accept(listener, $0, &length)
      }
    }
    guard descriptor >= 0 else { return nil }
    _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
    setNoDelay(descriptor)
    return (descriptor, Int(in_port_t(bigEndian: address.sin_port)))
  }

  /// Resets a connection, as a closed port does.
  static func reset(_ descriptor: Int32) {
    var now = linger(l_onoff: 1, l_linger: 0)
    setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &now, socklen_t(MemoryLayout<linger>.size))
    Glibc.close(descriptor)
  }

  static func isReadable(_ descriptor: Int32, within milliseconds: Int32) -> Bool {
    var entry = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    return poll(&entry, 1, milliseconds) > 0
  }

  /// Whether the other end has closed the connection.
  static func hasHungUp(_ descriptor: Int32) -> Bool {
    let hangUp = Int16(0x2000)  // POLLRDHUP, which the module map leaves out
    var entry = pollfd(fd: descriptor, events: hangUp, revents: 0)
    return poll(&entry, 1, 0) > 0 && entry.revents & (hangUp | Int16(POLLHUP) | Int16(POLLERR)) != 0
  }

  static func sendAll(_ descriptor: Int32, _ bytes: ArraySlice<UInt8>) -> Bool {
    var rest = bytes
    while !rest.isEmpty {
      let count = rest.withUnsafeBytes {
        send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
      }
      guard count > 0 else { return false }
      rest = rest.dropFirst(count)
    }
    return true
  }

  /// Returns the process that has the socket of a local port.
  static func owner(ofPort port: Int, among pids: [pid_t]) -> pid_t? {
    // `contents(atPath:)` would return only one page, because the file reports a size of 0.
    let file = FileHandle(forReadingAtPath: "/proc/self/net/tcp")
    defer { try? file?.close() }
    let table = (try? file?.readToEnd()) ?? Data()
    // The table can have many thousand lines, so only those with this local address are split.
    let wanted = Data((": 0100007F:" + String(format: "%04X", port)).utf8)
    var start = table.startIndex
    while let found = table.range(of: wanted, in: start..<table.endIndex) {
      start = found.upperBound
      let line = table[found.lowerBound...].prefix { $0 != UInt8(ascii: "\n") }
      let words = String(decoding: line, as: UTF8.self).split(separator: " ")
      guard words.count > 9 else { continue }
      // Other sockets may have the same port, such as those that other tests have left in TIME_WAIT.
      if let owner = pids.first(where: { holds(socket: String(words[9]), $0) }) { return owner }
    }
    return nil
  }

  private static func holds(socket inode: String, _ pid: pid_t) -> Bool {
    let folder = "/proc/\(pid)/fd"
    return ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).contains { name in
      (try? FileManager.default.destinationOfSymbolicLink(atPath: "\(folder)/\(name)")) == "socket:[\(inode)]"
    }
  }

  private static func setNoDelay(_ descriptor: Int32) {
    var one: Int32 = 1
    setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &one, socklen_t(MemoryLayout<Int32>.size))
  }
}

struct ChaosError: Error, CustomStringConvertible {
  let description: String
  init(_ description: String) { self.description = description }
}
