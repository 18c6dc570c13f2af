import Glibc

extension Address {
  /// Replaces a host that stands for all interfaces by the one at which other machines reach this one.
  package var reachable: Address {
    guard isAnywhere else { return self }
    return Address(host: Self.anyOtherMachine.localHost() ?? Self.firstInterface ?? "127.0.0.1", port: port)
  }

  /// The first IPv4 address of this machine besides loopback. A cluster's network may have no default route.
  private static var firstInterface: String? {
    var list: UnsafeMutablePointer<ifaddrs>?
    guard getifaddrs(&list) == 0, let list else { return nil }
    defer { freeifaddrs(list) }
    for interface in sequence(first: list, next: { $0.pointee.ifa_next }) {
      var name = [CChar](repeating: 0, count: 128)
      guard let address = interface.pointee.ifa_addr, address.pointee.sa_family == AF_INET,
        interface.pointee.ifa_flags & UInt32(IFF_UP | IFF_LOOPBACK) == IFF_UP,
        getnameinfo(address, socklen_t(MemoryLayout<sockaddr_in>.size), &name, 128, nil, 0, NI_NUMERICHOST)
          == 0
      else { continue }
      return text(of: name)
    }
    return nil
  }

  /// An address for documentation (RFC 5737). The route to it is the default route.
  private static let anyOtherMachine = Address(host: "192.0.2.1", port: 9)

  /// The IP address from which this machine reaches this address. `nil`: there is no route.
  ///
  /// Connecting a UDP socket makes the kernel choose the route, and sends no packet.
  package func localHost() -> String? {
    var hints = addrinfo()
    hints.ai_socktype = Int32(SOCK_DGRAM.rawValue)
    var list: UnsafeMutablePointer<addrinfo>?
    guard getaddrinfo(host, "\(port)", &hints, &list) == 0, let list else { return nil }
    defer { freeaddrinfo(list) }
    for target in sequence(first: list, next: { $0.pointee.ai_next }) {
      if let host = Self.source(toward: target.pointee) { return host }
    }
    return nil
  }

  private static func source(toward target: addrinfo) -> String? {
    let descriptor = socket(target.ai_family, target.ai_socktype | Int32(SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    guard connect(descriptor, target.ai_addr, target.ai_addrlen) == 0 else { return nil }
    var storage = sockaddr_storage()
    var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
    var name = [CChar](repeating: 0, count: 128)
    let isKnown = withUnsafeMutablePointer(to: &storage) { storage in
      storage.withMemoryRebound(to: sockaddr.self, capacity: 1) { socketAddress in
        getsockname(descriptor, socketAddress, &length) == 0
          && getnameinfo(socketAddress, length, &name, 128, nil, 0, NI_NUMERICHOST) == 0
      }
    }
    return isKnown ? text(of: name) : nil
  }

  /// The IP addresses of a host, with those of IPv4 first. With `usesNames`, it may wait for a name server.
  package static func ipAddresses(of host: String, usesNames: Bool) -> [String] {
    var hints = addrinfo()
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    hints.ai_flags = usesNames ? 0 : AI_NUMERICHOST
    var list: UnsafeMutablePointer<addrinfo>?
    guard getaddrinfo(host, nil, &hints, &list) == 0, let list else { return [] }
    defer { freeaddrinfo(list) }
    let entries = sequence(first: list, next: { $0.pointee.ai_next }).map { $0.pointee }
    return entries.sorted { $0.ai_family < $1.ai_family }.compactMap { entry in
      var name = [CChar](repeating: 0, count: 128)
      let status = getnameinfo(entry.ai_addr, entry.ai_addrlen, &name, 128, nil, 0, NI_NUMERICHOST)
      return status == 0 ? text(of: name) : nil
    }
  }

  /// The host name of this machine.
  package static var machineName: String {
    var name = [CChar](repeating: 0, count: 65)
    return gethostname(&name, 64) == 0 ? text(of: name) : "localhost"
  }

  private static func text(of name: [CChar]) -> String {
    String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }
}
