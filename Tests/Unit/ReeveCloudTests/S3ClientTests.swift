import Foundation
import ReeveCloud
import ReeveTestSupport
import Synchronization
import Testing

@Suite(
  "S3 client with a real server",
  .timeLimit(.minutes(5)),
  .enabled(if: S3Server.isInstalled, "SeaweedFS isn't installed")
)
struct S3ClientTests {
  private let server: S3Server
  private let files: ScratchDirectory
  private let root = S3Location(bucket: S3Server.bucket, key: UUID().uuidString)
  private let s3: S3Client

  /// Three parts, of which the last is short. The period of the bytes doesn't divide the size of a part.
  private static let large = repeatElement((0..<251).map { UInt8($0) }, count: 45_000).reduce(into: [UInt8]())
  { $0 += $1 }

  init() async throws {
    server = try await S3Server.shared
    files = try ScratchDirectory()
    s3 = Self.client(server.environment)
  }

  private static func client(_ environment: [String: String], stall: Duration = .seconds(60)) -> S3Client {
    var options = S3Options()
    options.partSize = 5 << 20
    options.stall = stall
    options.retry = RetryPolicy(attempts: 3, base: .milliseconds(1))
    return S3Client(session: AWSSession(environment: environment), options: options)
  }

  /// Runs `body` with a client whose requests pass `script`. Its second argument asks the real server.
  private func withProxy(
    _ script:
      @escaping @Sendable (CloudRequest, @Sendable (CloudRequest) async throws -> CloudResponse) async throws
      -> ScriptedServer.Reply,
    _ body: (S3Client) async throws -> Void
  ) async throws -> [CloudRequest] {
    let url = try #require(server.environment["AWS_ENDPOINT_URL_S3"])
    let proxy = try ScriptedServer { request, _ in
      try await script(request) { request in
        var request = request
        request.url = url + request.url
        return try await CloudHTTP(environment: [:]).send(request, timeout: .seconds(120))
      }
    }
    try await body(Self.client(server.environment + ["AWS_ENDPOINT_URL_S3": proxy.url]))
    return proxy.requests
  }

  private func downloaded(_ location: S3Location, by s3: S3Client) async throws -> Data? {
    let path = try files.write("old content, which is longer than some objects".utf8, to: "download")
    try await s3.download(location, toFile: path)
    return FileManager.default.contents(atPath: path)
  }

  @Test func `objects with any name are written, listed, read and deleted`() async throws {
    let names = ["a b+c", "d/%2F%2e&=?#", "d/e/ü😀", "f~!*'()"]
    for name in names { try await s3.put(Array(name.utf8), to: root.appending(name)) }
    try await s3.put([1], to: S3Location(bucket: root.bucket, key: root.key + "-neighbour"))
    let listed = try await s3.list(root.appending(""))
    #expect(listed.map(\.key).sorted() == names.map { root.appending($0).key })
    for name in names { #expect(try await s3.get(root.appending(name)) == Array(name.utf8)) }
    let head = try #require(try await s3.head(root.appending(names[0])))
    #expect(listed.contains { ($0.key, $0.size, $0.etag) == (head.key, 5, head.etag) && $0.modified != nil })
    #expect(abs(try #require(head.modified).timeIntervalSinceNow) < 300)
    #expect(try await s3.head(root.appending("d")) == nil)
    #expect(try await s3.directories(under: root) == ["d"])
    for _ in 0..<2 { try await s3.delete(root.appending(names[0])) }
    #expect(try await s3.head(root.appending(names[0])) == nil)
    try await s3.deleteAll(under: root)
    #expect(try await s3.list(root).map(\.key) == [root.key + "-neighbour"])
  }

  @Test func `a range is cut at the end of the object`() async throws {
    try await s3.put([0, 1, 2, 3], to: root)
    for (range, bytes) in [(1..<3, [1, 2]), (2..<Int64.max, [2, 3]), (4..<9, []), (1..<1, [])]
      as [(Range<Int64>, [UInt8])]
    {
      #expect(try await s3.get(root, range: range) == bytes)
    }
  }

  @Test(arguments: [0, 1, 5 << 20, 11_000_000])
  func `a file returns unchanged, and a condition keeps it from being replaced`(size: Int) async throws {
    let path = try files.write(Self.large.prefix(size), to: "file")
    try await s3.upload(file: path, to: root, ifAbsent: true)
    #expect(try await downloaded(root, by: s3) == Data(Self.large.prefix(size)))
    #expect(try await s3.get(root).count == size)
    #expect(
      try await failure { try await s3.upload(file: path, to: root, ifAbsent: true) }.cause == .alreadyExists
    )
  }

  @Test func `a listing continues over several pages`() async throws {
    for name in ["a", "b", "c"] { try await s3.put([], to: root.appending(name)) }
    let keys = AWSCredentials(
      accessKey: try #require(server.environment["AWS_ACCESS_KEY_ID"]),
      secretKey: try #require(server.environment["AWS_SECRET_ACCESS_KEY"])
    )
    let url = try #require(server.environment["AWS_ENDPOINT_URL_S3"])
    let requests = try await withProxy { request, _ in
      let short = CloudRequest("GET", "\(url)\(request.url)&max-keys=2")
      let signed = try SignatureV4(credentials: keys, service: "s3", region: "us-east-1").sign(
        short,
        at: .now
      )
      return .whole(try await CloudHTTP(environment: [:]).send(signed, timeout: .seconds(120)))
    } _: { s3 throws in
      #expect(try await s3.list(root.appending("")).map(\.key.last) == ["a", "b", "c"])
      #expect(try await s3.list(root.appending(""), limit: 1).count == 1)
    }
    #expect(requests.count == 3)
  }

  @Test func `errors name the object, the reason and the next step`() async throws {
    let missing = S3Location(bucket: "missing", key: "k")
    let noBucket =
      "can't read s3://missing/k: bucket \"missing\" not found: create the bucket, or correct its name"
    #expect(try await failure { _ = try await s3.head(missing) }.description == noBucket)
    #expect(try await failure { _ = try await s3.list(missing) }.code == "NoSuchBucket")
    #expect(
      try await failure { _ = try await downloaded(root, by: s3) }.description
        == "can't read \(root): object not found: check its key"
    )
    let wrong = Self.client(server.environment + ["AWS_SECRET_ACCESS_KEY": "wrong"])
    let rejected = try await failure { _ = try await wrong.head(root) }
    #expect(
      rejected.description.hasPrefix(
        "can't read \(root): the credentials were rejected (SignatureDoesNotMatch): check"
      )
    )
    #expect(try await failure { try await s3.upload(file: files.path, to: root) }.cause == .localFile)
  }

  @Test(arguments: [1, 5 << 20, 11_000_000]) func `a read-only bucket names the permission`(size: Int)
    async throws
  {
    let path = try files.write(Self.large.prefix(size), to: "file")
    let error = try await failure {
      try await Self.client(server.readOnlyEnvironment).upload(file: path, to: root)
    }
    #expect(
      error.description.hasPrefix("can't write \(root): access denied (AccessDenied): allow s3:PutObject"),
      "\(error)"
    )
  }

  @Test func `a silent bucket times out after its retries`() async throws {
    let silent = try ScriptedServer { _, _ in .silent }
    let s3 = Self.client(server.environment + ["AWS_ENDPOINT_URL_S3": silent.url], stall: .milliseconds(200))
    let path = try files.write(Self.large.prefix(100), to: "file")
    #expect(try await failure { try await s3.upload(file: path, to: root) }.cause == .timeout)
    withExtendedLifetime(silent) {}
  }

  @Test func `transfers continue after errors, and a download resumes at its next byte`() async throws {
    let seen = Mutex<Set<String>>([])
    let isFirst: @Sendable (String) -> Bool = { key in seen.withLock { $0.insert(key).inserted } }
    let path = try files.write(Self.large, to: "file")
    let requests = try await withProxy { request, forward in
      if request.url.contains("partNumber=2"), isFirst("part") { return .error(503, "SlowDown") }
      if request.method == "POST", !request.body.isEmpty, isFirst("end") {
        return .error(200, "InternalError")
      }
      let response = try await forward(request)
      return request.headers["range"] == "bytes=0-5242879" && isFirst("get")
        ? .cut(response, after: 3 << 20) : .whole(response)
    } _: { s3 throws in
      try await s3.upload(file: path, to: root)
      #expect(try await downloaded(root, by: s3) == Data(Self.large))
    }
    // The server may add errors of its own.
    #expect(requests.count { $0.method == "PUT" } >= 4 && requests.count { $0.method == "POST" } >= 3)
    let ranges = requests.compactMap { $0.headers["range"] }.filter { $0.hasSuffix("-5242879") }
    #expect(ranges.count == 2 && ranges.first != ranges.last, "\(ranges)")
  }

  @Test(arguments: [1, 11_000_000]) func `a conditional write whose answer is lost succeeds`(size: Int)
    async throws
  {
    let isLost = Atomic(false)
    let path = try files.write(Self.large.prefix(size), to: "file")
    _ = try await withProxy { request, forward in
      let response = try await forward(request)
      return request.headers["if-none-match"] != nil && !isLost.exchange(true, ordering: .relaxed)
        ? .closed : .whole(response)
    } _: { s3 throws in
      try await s3.upload(file: path, to: root, ifAbsent: true)
    }
    #expect(try await s3.head(root)?.size == Int64(size))
  }

  @Test func `a failed upload removes its parts and leaves no object`() async throws {
    let path = try files.write(Self.large, to: "file")
    let requests = try await withProxy { request, forward in
      request.url.contains("partNumber=3") ? .error(400, "QuotaExceeded") : .whole(try await forward(request))
    } _: { s3 throws in
      #expect(try await failure { try await s3.upload(file: path, to: root) }.code == "QuotaExceeded")
    }
    #expect(requests.contains { $0.method == "DELETE" && $0.url.contains("uploadId=") })
    #expect(try await s3.head(root) == nil)
  }

  @Test func `changed bytes are noticed by the checksum`() async throws {
    try await s3.upload(file: files.write(Self.large, to: "file"), to: root)
    _ = try await withProxy { request, forward in
      var response = try await forward(request)
      if response.body.count > 1_000 { response.body[1_000] ^= 1 }
      return .whole(response)
    } _: { s3 throws in
      #expect(try await failure { _ = try await downloaded(root, by: s3) }.code == S3Client.checksumMismatch)
      #expect(try await failure { _ = try await s3.get(root) }.code == S3Client.checksumMismatch)
    }
  }

  @Test func `a download fails if the object is replaced meanwhile`() async throws {
    try await s3.put([1], to: root)
    _ = try await withProxy { [s3, root] request, forward in
      if request.method == "GET" { try await s3.put([2], to: root) }
      return .whole(try await forward(request))
    } _: { s3 throws in
      #expect(
        try await failure { _ = try await downloaded(root, by: s3) }.message.hasSuffix(
          "was replaced meanwhile"
        )
      )
    }
  }
}
