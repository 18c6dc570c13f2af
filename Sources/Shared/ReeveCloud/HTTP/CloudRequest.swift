/// An HTTP request with a body that fits in memory.
package struct CloudRequest: Sendable {
  package var method: String
  /// The URL, already percent-encoded.
  package var url: String
  /// The names are in lower case.
  package var headers: [String: String]
  package var body: [UInt8]

  package init(_ method: String = "GET", _ url: String, headers: [String: String] = [:], body: [UInt8] = []) {
    self.method = method
    self.url = url
    self.headers = headers
    self.body = body
  }
}

/// An HTTP response with a body that fits in memory.
package struct CloudResponse: Sendable {
  package var status: Int
  /// The names are in lower case.
  package var headers: [String: String]
  package var body: [UInt8]

  package init(status: Int, headers: [String: String] = [:], body: [UInt8] = []) {
    self.status = status
    self.headers = headers
    self.body = body
  }

  package var text: String { String(decoding: body, as: UTF8.self) }
  package var isSuccess: Bool { (200..<300).contains(status) }
}
