import Foundation
import Glibc
import ReeveFaults
import Synchronization

/// A TCP proxy that can cut its connections.
///
/// Several peers can share a proxy. Each connection belongs to a peer, and each peer has its own rule.
final class Proxy: Sendable {
  private struct State {
    var rules: [String: Cut] = [:]
    var connections: [ProxyConnection] = []
    var isClosed = false
  }

  let port: Int
  private let listener: Int32
  private let upstream: Int
  private let identify: @Sendable (_ port: Int) -> String
  private let state = Mutex(State())

  /// - Parameters:
  ///   - upstream: The local port to which the proxy connects.
  ///   - identify: Returns the peer that connects from a local port.
  /// - Throws: If the proxy can't listen.
  init(to upstream: Int, identify: @escaping @Sendable (Int) -> String = { _ in "" }) throws {
    self.upstream = upstream
    self.identify = identify
    (listener, port) = try Loopback.listen()
    let thread = Thread { [self] in accept() }
    thread.stackSize = 1 << 18
    thread.start()
  }

  /// Cuts all connections of a peer from now on. `nil`: heals them.
  func cut(_ peer: String = "", _ cut: Cut?) {
    let ending = state.withLock { state in
      state.connections.removeAll { $0.hasEnded }
      let own = state.connections.filter { $0.peer == peer }
      if state.rules[peer] == .swallow { for connection in own { connection.mute() } }
      switch cut {
      case .drop, .refuse, .slowAdmission:
        state.rules[peer] = cut == .drop ? nil : cut
        return own
      case .mute: for connection in own { connection.mute() }
      default: state.rules[peer] = cut
      }
      return []
    }
    for connection in ending { connection.end() }
  }

  func close() {
    let all = state.withLock { state in
      state.isClosed = true
      return state.connections
    }
    for connection in all { connection.end() }
  }

  /// Whether data in this direction is blocked now.
  func isStalled(_ peer: String, up: Bool) -> Bool {
    switch state.withLock({ $0.rules[peer] }) {
    case .stall, .swallow, .slowAdmission: true
    case .stallUp: up
    case .stallDown: !up
    default: false
    }
  }

  private func accept() {
    while !state.withLock({ $0.isClosed }) {
      guard Sockets.isReadable(listener, within: 50) else { continue }
      guard let (down, port) = Sockets.accept(listener) else { continue }
      let peer = identify(port)
      guard state.withLock({ $0.rules[peer] }) != .refuse, let up = Sockets.connect(to: upstream) else {
        Sockets.reset(down)
        continue
      }
      let connection = ProxyConnection(peer: peer, down: down, up: up)
      state.withLock { $0.connections.append(connection) }
      connection.start(through: self)
    }
    Glibc.close(listener)
  }
}

/// One connection through a proxy. Each direction has a thread.
final class ProxyConnection: Sendable {
  private struct State {
    var isMute = false
    var hasEnded = false
    var pumps = 2
  }

  let peer: String
  private let down: Int32
  private let up: Int32
  private let state = Mutex(State())

  init(peer: String, down: Int32, up: Int32) {
    self.peer = peer
    self.down = down
    self.up = up
  }

  var hasEnded: Bool { state.withLock { $0.hasEnded } }

  func mute() { state.withLock { $0.isMute = true } }

  func end() { state.withLock { $0.hasEnded = true } }

  func start(through proxy: Proxy) {
    for isUp in [true, false] {
      let thread = Thread { [self] in
        pump(isUp, proxy)
        leave()
      }
      thread.stackSize = 1 << 18
      thread.start()
    }
  }

  private func pump(_ isUp: Bool, _ proxy: Proxy) {
    let (from, to) = isUp ? (down, up) : (up, down)
    var buffer = [UInt8](repeating: 0, count: 1 << 16)
    while true {
      let (isMute, hasEnded) = state.withLock { ($0.isMute, $0.hasEnded) }
      if hasEnded { return }
      if isMute || proxy.isStalled(peer, up: isUp) {
        // The end of a silent connection isn't forwarded, but the proxy stops serving it.
        if isMute, Sockets.hasHungUp(from) { return forgetSilently() }
        usleep(10_000)
        continue
      }
      guard Sockets.isReadable(from, within: 20) else { continue }
      // A rule may be new. Data that isn't read stays in the kernel.
      if proxy.isStalled(peer, up: isUp) || state.withLock({ $0.isMute }) { continue }
      let count = recv(from, &buffer, buffer.count, 0)
      guard count > 0, Sockets.sendAll(to, buffer[..<count]) else { return end() }
    }
  }

  /// Waits until the other side gives up, too, without sending anything to it.
  private func forgetSilently() {
    while !hasEnded, !(Sockets.hasHungUp(up) && Sockets.hasHungUp(down)) { usleep(50_000) }
  }

  private func leave() {
    let isLast = state.withLock { state in
      state.hasEnded = true
      state.pumps -= 1
      return state.pumps == 0
    }
    guard isLast else { return }
    for descriptor in [down, up] {
      // Shuts the socket down first, because a child that is being started may have a copy.
      shutdown(descriptor, Int32(SHUT_RDWR))
      Glibc.close(descriptor)
    }
  }
}
