import ReeveCloud
import Testing

@Suite("HTTP calls", .timeLimit(.minutes(5))) struct CloudHTTPTests {
  private let http = CloudHTTP(environment: [:])

  @Test func `a redirect is returned and not followed`() async throws {
    let server = try ScriptedServer { _, _ in .status(307, "moved", headers: ["Location": "/other"]) }
    let response = try await http.send(CloudRequest("GET", server.url))
    #expect(response.status == 307 && response.text == "moved" && response.headers["location"] == "/other")
    #expect(server.requests.count == 1)
  }

  @Test(arguments: [true, false]) func `a silent or trickling server times out`(isSilent: Bool) async throws {
    let long = CloudResponse(status: 200, body: Array(repeating: 0, count: 100_000))
    let server = try ScriptedServer { _, _ in isSilent ? .silent : .trickle(long) }
    let error = try await failure {
      _ = try await http.send(CloudRequest("GET", server.url), timeout: .milliseconds(300))
    }
    #expect(error.cause == .timeout && error.message.hasSuffix("didn't answer within 300ms"), "\(error)")
  }

  @Test func `a closed port and an invalid URL have plain errors`() async throws {
    let refused = try await failure { _ = try await http.send(CloudRequest("GET", "http://127.0.0.1:1")) }
    #expect(refused.message == "the connection to 127.0.0.1:1 failed (connection refused)")
    for url in ["minio:9000", "ftp://host", "http://", "http://host:99999"] {
      #expect(
        try await failure { _ = try await http.send(CloudRequest("GET", url)) }.message
          == "invalid URL \"\(url)\""
      )
    }
  }

  @Test func `a proxy gets the requests for other machines, unless they are exempt`() async throws {
    let proxy = try ScriptedServer { _, _ in .status(502) }
    let local = try ScriptedServer { _, _ in .status(200) }
    let variables = ["HTTPS_PROXY": proxy.url, "http_proxy": proxy.url, "NO_PROXY": "a.example, 0.0.0.0"]
    let http = CloudHTTP(environment: variables)
    _ = try await failure { _ = try await http.send(CloudRequest("GET", "https://s3.invalid/")) }
    #expect(try await http.send(CloudRequest("GET", local.url)).status == 200)
    #expect(
      try await http.send(CloudRequest("GET", local.url.replacing("127.0.0.1", with: "0.0.0.0"))).status
        == 200
    )
    #expect(proxy.requests.map { "\($0.method) \($0.url)" } == ["CONNECT s3.invalid:443"])
  }

  @Test func `an unreadable bundle of certificates is an error`() async throws {
    let http = CloudHTTP(environment: ["AWS_CA_BUNDLE": "/nonexistent"])
    let error = try await failure { _ = try await http.send(CloudRequest("GET", "https://127.0.0.1:1")) }
    #expect(error.description == "can't read certificates from /nonexistent: set AWS_CA_BUNDLE to a PEM file")
  }
}
