import Foundation
import Glibc
import ReeveCloud
import ReeveFaults
import Synchronization

/// An HTTP server on the loopback interface whose answers a test chooses. Each connection has one request.
final class ScriptedServer: Sendable {
  enum Reply {
    case whole(CloudResponse)
    /// The connection closes after this many bytes of the body.
    case cut(CloudResponse, after: Int)
    /// The body arrives with one byte every 50 ms.
    case trickle(CloudResponse)
    /// The connection closes without an answer.
    case closed
    /// The connection stays open until the client closes it.
    case silent

    static func status(_ status: Int, _ text: String = "", headers: [String: String] = [:]) -> Reply {
      .whole(CloudResponse(status: status, headers: headers, body: Array(text.utf8)))
    }

    static func error(_ status: Int, _ code: String) -> Reply {
      .status(status, "<Error><Code>\(code)</Code><Message>The test says no.</Message></Error>")
    }
  }

  /// Gets a request, whose `url` is the target in its first line, and the number of earlier requests.
  typealias Script = @Sendable (CloudRequest, Int) async throws -> Reply

  private final class Log: Sendable { let requests = Mutex<[CloudRequest]>([]) }

  let url: String
  private let listener: Int32
  private let log = Log()

  var requests: [CloudRequest] { log.requests.withLock { $0 } }

  init(_ script: @escaping Script) throws {
    let (listener, port) = try Loopback.listen()
    self.listener = listener
    url = "http://127.0.0.1:\(port)"
    Thread.detachNewThread { [log] in
      while case let connection = accept(listener, nil, nil), connection >= 0 {
        Thread.detachNewThread { Self.serve(connection, log, script) }
      }
      close(listener)
    }
  }

  deinit { shutdown(listener, Int32(SHUT_RDWR)) }

  private static func serve(_ connection: Int32, _ log: Log, _ script: @escaping Script) {
    guard let request = request(from: connection) else { return _ = close(connection) }
    let number = log.requests.withLock { requests in
      requests.append(request)
      return requests.count - 1
    }
    Task {
      let reply = (try? await script(request, number)) ?? .closed
      Thread.detachNewThread {
        send(reply, to: connection)
        close(connection)
      }
    }
  }

  private static func receive(from connection: Int32, into bytes: inout [UInt8], most: Int) -> Bool {
    var chunk = [UInt8](repeating: 0, count: min(most, 1 << 20))
    let count = read(connection, &chunk, chunk.count)
    if count > 0 { bytes += chunk[..<count] }
    return count > 0
  }

  private static func request(from connection: Int32) -> CloudRequest? {
    var head: [UInt8] = []
    while head.suffix(4) != [13, 10, 13, 10] {
      guard receive(from: connection, into: &head, most: 1) else { return nil }
    }
    let lines = String(decoding: head, as: UTF8.self).split(separator: "\r\n")
    let words = lines[0].split(separator: " ").map(String.init)
    var request = CloudRequest(words[0], words[1])
    for line in lines.dropFirst() {
      let name = line.prefix { $0 != ":" }
      request.headers[name.lowercased()] = String(line.dropFirst(name.count + 2))
    }
    let length = request.headers["content-length"].flatMap { Int($0) } ?? 0
    while case let rest = length - request.body.count, rest > 0 {
      guard receive(from: connection, into: &request.body, most: rest) else { return nil }
    }
    return request
  }

  private static func send(_ reply: Reply, to connection: Int32) {
    func write(_ bytes: [UInt8]) -> Bool {
      Glibc.send(connection, bytes, bytes.count, Int32(MSG_NOSIGNAL)) >= 0
    }
    func head(_ response: CloudResponse) -> [UInt8] {
      var headers = ["content-length": "\(response.body.count)"].merging(response.headers) { $1 }
      headers["connection"] = "close"
      headers["transfer-encoding"] = nil
      return Array(
        "HTTP/1.1 \(response.status) Test\r\n\(headers.map { "\($0): \($1)\r\n" }.joined())\r\n".utf8
      )
    }
    var rest: [UInt8] = []
    switch reply {
    case .whole(let response): _ = write(head(response) + response.body)
    case .cut(let response, let count): _ = write(head(response) + response.body.prefix(count))
    case .trickle(let response):
      _ = write(head(response)) && response.body.allSatisfy { usleep(50_000) == 0 && write([$0]) }
    case .closed: break
    case .silent: _ = receive(from: connection, into: &rest, most: 1)
    }
  }
}

/// The error of a call that must fail.
func failure(_ body: () async throws -> Void) async throws -> CloudError {
  do { try await body() } catch let error as CloudError { return error }
  throw CloudError(.invalid, "the call didn't fail")
}

/// A directory that is removed with this value.
final class ScratchDirectory: Sendable {
  let path = FileManager.default.temporaryDirectory.path + "/reeve-cloud-" + UUID().uuidString

  init() throws { try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true) }

  deinit { try? FileManager.default.removeItem(atPath: path) }

  /// Writes a file and returns its path.
  @discardableResult func write(_ bytes: some Sequence<UInt8>, to name: String) throws -> String {
    try Data(bytes).write(to: URL(filePath: "\(path)/\(name)"))
    return "\(path)/\(name)"
  }
}

extension [String: String] {
  /// An environment in which the AWS settings of this machine play no part.
  static let isolated = ["HOME": "/nonexistent", "AWS_EC2_METADATA_DISABLED": "true"]
  static let withKeys = isolated + ["AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret"]

  static func + (a: Self, b: Self) -> Self { a.merging(b) { $1 } }
}
