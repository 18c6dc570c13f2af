import Foundation
import Glibc
import Synchronization

/// A socket to the supervisor, with its unread frames and unsent bytes.
final class SupervisorConnection: Sendable {
  private let file: Int32
  let peer: PeerProcess
  let loans = GroupLoans()
  private let onEvents: @Sendable ([SupervisorEvent]) -> Void
  private let unsent = Mutex(Unsent())
  private let unreadBytes: Mutex<[UInt8]>

  /// Bytes that the socket couldn't take yet. A separate thread sends them.
  private struct Unsent {
    var bytes: [UInt8] = []
    var closed = false
  }

  private init(_ file: Int32, unreadBytes: [UInt8], onEvents: @escaping @Sendable ([SupervisorEvent]) -> Void)
  {
    self.file = file
    peer = PeerProcess(of: file)
    self.unreadBytes = Mutex(unreadBytes)
    self.onEvents = onEvents
  }

  deinit { Glibc.close(file) }

  func close() {
    unsent.withLock { $0.closed = true }
    Glibc.shutdown(file, Int32(SHUT_RDWR))
    loans.close()
  }
}

// MARK: Greeting

extension SupervisorConnection {
  /// Sends HELLO on a new socket, and waits for the complete answer. `nil`: there is none.
  static func greet(
    _ file: Int32,
    until deadline: ContinuousClock.Instant,
    onEvents: @escaping @Sendable ([SupervisorEvent]) -> Void
  ) throws -> (SupervisorConnection, SupervisorState)? {
    var isKept = false
    defer { if !isKept { Glibc.close(file) } }
    var hello = SupervisorFrameWriter()
    hello.frame(.hello) { $0.put(supervisorProtocolVersion) }
    guard Glibc.send(file, hello.bytes, hello.bytes.count, Int32(MSG_NOSIGNAL)) == hello.bytes.count else {
      return nil
    }
    var inbox = FrameInbox()
    var welcome = Welcome()
    while !welcome.isComplete {
      var waiting = pollfd(fd: file, events: Int16(POLLIN), revents: 0)
      guard ContinuousClock.now < deadline else { return nil }
      guard poll(&waiting, 1, 100) > 0 else {
        PeerProcess(of: file).resume()
        continue
      }
      guard try inbox.fill(from: file) else { return nil }
      while !welcome.isComplete, let frame = try inbox.next() {
        try welcome.handleFrame(frame.kind, frame.body)
      }
    }
    isKept = true
    // The last read of the answer may already contain events.
    return (SupervisorConnection(file, unreadBytes: inbox.unread, onEvents: onEvents), welcome.state)
  }
}

/// The answer to HELLO. Its first frame contains the number of frames that follow.
private struct Welcome {
  var state = SupervisorState()
  private var remainingFrames: UInt32?

  var isComplete: Bool { remainingFrames == 0 }

  mutating func handleFrame(_ kind: FrameKind, _ body: ArraySlice<UInt8>) throws {
    var frame = FrameReader(body)
    switch (kind, remainingFrames) {
    case (.welcome, nil):
      guard try frame.readNumber(UInt32.self) == supervisorProtocolVersion else { throw MalformedFrame() }
      remainingFrames = try frame.readNumber()
      for _ in 0..<(try frame.readNumber(UInt32.self)) {
        state.running.append(try RunningProcess(from: &frame))
      }
      state.controls = HostControls(rawValue: try frame.readNumber())
      state.isOutdated = try frame.readNumber(UInt32.self) < supervisorRevision
    case (.ended, .some(let framesLeft)):
      state.ended.append(try ProcessEnd(from: &frame))
      remainingFrames = framesLeft - 1
    case (.failed, .some(let framesLeft)):
      state.failed.append(try ProcessFailure(from: &frame))
      remainingFrames = framesLeft - 1
    default: throw MalformedFrame()
    }
  }
}

// MARK: Reading

/// Splits received bytes into frames.
private struct FrameInbox {
  private var bytes: [UInt8] = []
  private var consumedBytes = 0

  init(_ bytes: [UInt8] = []) { self.bytes = bytes }

  var unread: [UInt8] { Array(bytes[consumedBytes...]) }

  /// Reads the available bytes. `false`: the stream has ended.
  mutating func fill(from file: Int32) throws -> Bool {
    bytes.removeFirst(consumedBytes)
    consumedBytes = 0
    let chunk = 128 << 10
    let count = withUnsafeTemporaryAllocation(byteCount: chunk, alignment: 16) { room in
      var count = -1
      repeat { count = Glibc.read(file, room.baseAddress, chunk) } while count < 0 && errno == EINTR
      if count > 0 { bytes.append(contentsOf: room[..<count]) }
      return count
    }
    return count > 0
  }

  mutating func next() throws(MalformedFrame) -> (kind: FrameKind, body: ArraySlice<UInt8>)? {
    guard bytes.count - consumedBytes >= 5 else { return nil }
    var head = FrameReader(bytes[consumedBytes..<consumedBytes + 4])
    let length = Int(try head.readNumber(UInt32.self))
    guard length > 0, let kind = FrameKind(rawValue: bytes[consumedBytes + 4]) else { throw MalformedFrame() }
    guard bytes.count - consumedBytes - 4 >= length else { return nil }
    let end = consumedBytes + 4 + length
    defer { consumedBytes = end }
    return (kind, bytes[consumedBytes + 5..<end])
  }
}

extension SupervisorConnection {
  func startReading() {
    let thread = Thread { self.readAll() }
    thread.name = "supervisor"
    thread.start()
  }

  private func readAll() {
    var inbox = FrameInbox(unreadBytes.withLock { earlyBytes in exchange(&earlyBytes, with: []) })
    do {
      repeat {
        var events: [SupervisorEvent] = []
        while let frame = try inbox.next() {
          if frame.kind == .lent {
            try loans.handleFrame(frame.body)
          } else {
            events.append(try SupervisorEvent(frame.kind, frame.body))
          }
        }
        if !events.isEmpty { onEvents(events) }
        // A blocked `read` would also wake up whenever the supervisor takes a request from the socket.
        var readable = pollfd(fd: file, events: Int16(POLLIN), revents: 0)
        poll(&readable, 1, -1)
      } while try inbox.fill(from: file)
    } catch {
      // Invalid frames end the connection. The supervisor reports its full state to the next one.
    }
    close()
    onEvents([.disconnected])
  }
}

extension SupervisorEvent {
  fileprivate init(_ kind: FrameKind, _ body: ArraySlice<UInt8>) throws(MalformedFrame) {
    var frame = FrameReader(body)
    switch kind {
    case .started:
      self = .started(
        attempt: try frame.readNumber(),
        pid: Int32(bitPattern: try frame.readNumber()),
        startedMicros: try frame.readNumber()
      )
    case .gone: self = .gone(attempt: try frame.readNumber())
    case .ended: self = .ended(try ProcessEnd(from: &frame))
    case .failed: self = .failed(try ProcessFailure(from: &frame))
    case .usage: self = .measured(try [ProcessUse](from: &frame))
    case .pong: self = .answered(isShuttingDown: try frame.readNumber(UInt8.self) != 0)
    default: throw MalformedFrame()
    }
  }
}

// MARK: Writing

extension SupervisorConnection {
  /// Sends bytes in order. If the socket is full, a separate thread sends the rest.
  func send(_ bytes: [UInt8]) {
    guard !bytes.isEmpty else { return }
    unsent.withLock { unsent in
      guard !unsent.closed else { return }
      guard unsent.bytes.isEmpty else {
        unsent.bytes += bytes
        return
      }
      let count = sendNow(bytes[...])
      guard count < bytes.count else { return }
      unsent.bytes = Array(bytes[count...])
      Thread.detachNewThread { self.sendRest() }
    }
  }

  private func sendNow(_ bytes: ArraySlice<UInt8>) -> Int {
    let flags = Int32(MSG_NOSIGNAL) | Int32(MSG_DONTWAIT)
    return max(0, bytes.withUnsafeBytes { Glibc.send(file, $0.baseAddress, $0.count, flags) })
  }

  private func sendRest() {
    while true {
      var waiting = pollfd(fd: file, events: Int16(POLLOUT), revents: 0)
      poll(&waiting, 1, 1_000)
      let isSent = unsent.withLock { unsent in
        unsent.bytes.removeFirst(sendNow(unsent.bytes[...]))
        // If the connection is closed, the remaining bytes can't be sent.
        return unsent.bytes.isEmpty || unsent.closed
      }
      if isSent { return }
    }
  }
}
