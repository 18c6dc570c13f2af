import Foundation
import Testing

/// Sends HTTP requests to a cluster with curl.
struct Web: Sendable {
  struct Reply {
    var status: Int
    /// The names are lowercase.
    var headers: [String: String]
    var body: String

    func decoded<T: Decodable>(_ type: T.Type = T.self) throws -> T {
      do { return try JSONDecoder().decode(T.self, from: Data(body.utf8)) } catch {
        throw TestFailure("answered \(status) and no such JSON (\(error)): \(body.prefix(2_000))")
      }
    }
  }

  /// The body of `CreateJob` for a job file.
  static func submission(_ file: String) throws -> String {
    String(decoding: try JSONEncoder().encode(["jobFile": file]), as: UTF8.self)
  }

  let cluster: TemporaryCluster
  /// Has the form `host:port`.
  let address: String
  let token: String

  /// Uses the leading master.
  init(_ cluster: TemporaryCluster) async throws {
    struct Master: Decodable { var http: String }
    let masters: [Master] = try await cluster.reeve("masters", "--json").decoded()
    self.init(cluster, at: try #require(masters.first).http)
  }

  init(_ cluster: TemporaryCluster, at address: String) {
    self.cluster = cluster
    self.address = address
    token = cluster.text("data/token").trimmingCharacters(in: .whitespacesAndNewlines)
  }

  /// Sends a request with the token. A path that doesn't begin with `/` belongs to the API.
  func ask(_ path: String, _ options: String...) async throws -> Reply {
    try await bare(path, ["-H", "Authorization: Bearer \(token)"] + options)
  }

  func bare(_ path: String, _ options: [String] = []) async throws -> Reply {
    let url = "http://\(address)" + (path.hasPrefix("/") ? path : "/v1/\(path)")
    let ended = try await cluster.program(
      "/usr/bin/curl",
      ["-s", "-i", "-g", "--path-as-is"] + options + [url],
      environment: [:]
    ).end()
    guard let end = ended.stdout.range(of: "\r\n\r\n") else {
      throw TestFailure("\(path): curl ended with \(ended.status): \(ended.stdout) \(ended.stderr)")
    }
    let head = ended.stdout[..<end.lowerBound].split(separator: "\r\n")
    let headers = head.dropFirst().compactMap { line -> (String, String)? in
      let parts = line.split(separator: ":", maxSplits: 1)
      return parts.count == 2
        ? (parts[0].lowercased(), parts[1].trimmingCharacters(in: .whitespaces)) : nil
    }
    return Reply(
      status: head.first?.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0,
      headers: Dictionary(headers) { $1 },
      body: String(ended.stdout[end.upperBound...])
    )
  }
}
