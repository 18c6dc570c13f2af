import Foundation
import ReeveClient
import ReeveModel
import Testing

extension ClusterTests.ParallelTests {
  @Suite("The file with named clusters") struct ClusterConfigurationTests {
    @Test(arguments: [
      "{clusters: {a: {address: 'h:1', data: /x}, b: {address: 'h:1', data: ~/y}}}",
      "---\r\nclusters:\r\n  'a':\r\n    address: >-\r\n      h:1\r\n    data: \"\\x2fx\"\r\n"
        + "  b: {address: !!str 'h:1', data: ~/y}\r\n...\r\n",
      "clusters:\n  a: {address: &host 'h:1', &key data: /x}\n  b: {address: *host, *key : ~/y}",
      "clusters:\n  a: &a {address: 'h:1', data: /x}\n  b: {<<: *a, data: ~/y}",
      "clusters:\n  a: &a {<<: {address: 'h:1'}, data: /x}\n  b: {<<: [{data: ~/y}, *a]}",
      "%TAG !e! tag:example.com,2000:\n--- !file\nclusters: !e!all\n  a: &a {address: !host 'h:1', !key data: /x}\n"
        + "  b: {!!merge <<: !list [*a], data: !path ~/y}",
    ])
    func `each style of YAML gives the same clusters`(text: String) throws {
      #expect(try clusters(in: text) == [["a", "h:1", "/x", nil], ["b", "h:1", "/home/ada/y", nil]])
    }

    @Test(arguments: ["", "# none yet\n", "---\n", "clusters:\n", "clusters: {}"])
    func `a file needn't name a cluster`(text: String) throws { #expect(try clusters(in: text).isEmpty) }

    @Test(arguments: [
      ("default: a", "column 1: unknown key \"default\""),
      ("clusters: [a]", "column 11: invalid settings"),
      ("clusters: {local: {data: /x}}", "column 12: invalid cluster name \"local\""),
      ("clusters: {a: {data: /x}, a: {data: /y}}", "column 27: duplicate key \"a\""),
      ("clusters: {a: {data: x}}", "column 22: invalid path \"x\""),
      ("clusters: {a: {address: [h]}}", "column 25: invalid address"),
      ("clusters: {a: {data: /x, tokenFile: /y}}", "column 12: cluster \"a\" needs either"),
      ("clusters: {a: }", "column 12: cluster \"a\" needs either"),
      ("clusters: *a", "column 11: anchor \"a\" not found"),
      ("clusters: &a {b: *a}", "column 18: anchor \"a\" not found"),
      ("clusters: {a: &a {}, *a : b}", "column 22: a key must be a string"),
    ])
    func `a mistake is reported with its position`(text: String, problem: String) throws {
      let refusal = try #require(throws: Refusal.self) { try clusters(in: text) }
      #expect(refusal.code == .invalid)
      #expect(refusal.message.contains("config.yaml, line 1, \(problem)"))
    }

    @Test func `aliases can't fill the memory`() {
      let text = "- &a0 x\n" + (0..<60).map { "- &a\($0 + 1) [*a\($0), *a\($0)]\n" }.joined()
      let refusal = #expect(throws: Refusal.self) { try clusters(in: text) }
      #expect(refusal?.message.contains("the aliases expand to more than") == true)
    }

    @Test(arguments: ["data: /nowhere", "data: /nowhere, address: 'h:1'", "tokenFile: /nowhere/token"])
    func `a wrong path gets a hint about the file, and none about variables`(settings: String) throws {
      let refusal = try #require(throws: Refusal.self) {
        try withConfiguration("clusters: {a: {\(settings)}}") { try ClusterAddress.find(environment: $0) }
      }
      #expect(refusal.message.contains("/nowhere/") && !refusal.message.contains("REEVE_"))
      #expect(refusal.hint == "start the cluster a, or correct it in ~/.config/reeve/config.yaml")
    }

    private func clusters(in text: String) throws -> [[String?]] {
      let configuration = try withConfiguration(text) { try ClusterConfiguration(environment: $0) }
      return configuration.clusters.map { [$0.name, $0.address, $0.data, $0.tokenFile] }
    }

    /// Runs `body` with an environment that selects the cluster `a` of a file.
    private func withConfiguration<T>(_ text: String, _ body: (@escaping (String) -> String?) throws -> T)
      throws -> T
    {
      let files = FileManager.default
      let root = files.temporaryDirectory.appending(path: "reeve-config-\(UUID().uuidString)")
      try files.createDirectory(at: root.appending(path: "reeve"), withIntermediateDirectories: true)
      defer { try? files.removeItem(at: root) }
      try Data(text.utf8).write(to: root.appending(path: "reeve/config.yaml"))
      let variables = ["XDG_CONFIG_HOME": root.path, "HOME": "/home/ada", "REEVE_CLUSTER": "a"]
      return try body { variables[$0] }
    }
  }
}
