import Glibc
import ReeveRuntime
import ReeveWire

/// A task's connection to the socket of its node.
struct NodeSocket: ~Copyable {
  struct CallFailure: Error {
    /// Whether the error occurred before the request was sent. Sending the request again is then safe.
    var isBeforeRequest: Bool
    var reason: String

    init(isBeforeRequest: Bool = false, errno reason: Int32 = errno) {
      self.isBeforeRequest = isBeforeRequest
      self.reason = String(cString: strerror(reason))
    }
  }

  private let file: Int32

  init(_ path: String) throws(CallFailure) {
    do { file = try UnixSocket.connect(to: path) } catch {
      throw CallFailure(isBeforeRequest: true, errno: error.code)
    }
  }

  deinit { close(file) }

  /// Sends a request and waits for the answer.
  consuming func exchange(_ request: Reeve_V1_TaskRequest) throws(CallFailure) -> Reeve_V1_TaskReply {
    guard let frame = try? request.frame() else { throw CallFailure(errno: EMSGSIZE) }
    try send(frame)
    let length = try receive(4).reversed().reduce(0) { $0 << 8 | Int($1) }
    let bytes = try receive(length)
    guard let reply = try? Reeve_V1_TaskReply(bytes: bytes) else { throw CallFailure(errno: EPROTO) }
    return reply
  }

  private borrowing func send(_ bytes: [UInt8]) throws(CallFailure) {
    var sentBytes = 0
    while sentBytes < bytes.count {
      let count = bytes.withUnsafeBytes {
        Glibc.send(
          file,
          $0.baseAddress?.advanced(by: sentBytes),
          bytes.count - sentBytes,
          Int32(MSG_NOSIGNAL)
        )
      }
      if count < 0 && errno == EINTR { continue }
      guard count > 0 else { throw CallFailure() }
      sentBytes += count
    }
  }

  private borrowing func receive(_ byteCount: Int) throws(CallFailure) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: byteCount)
    var receivedBytes = 0
    while receivedBytes < byteCount {
      let count = bytes.withUnsafeMutableBytes {
        read(file, $0.baseAddress?.advanced(by: receivedBytes), byteCount - receivedBytes)
      }
      if count < 0 && errno == EINTR { continue }
      guard count > 0 else { throw CallFailure(errno: count == 0 ? ECONNRESET : errno) }
      receivedBytes += count
    }
    return bytes
  }
}
