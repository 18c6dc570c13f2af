import Foundation
import Glibc
import ReeveModel
import ReeveNode
import Testing

@Suite("Files of a sandbox") struct SandboxReaderTests {
  /// Runs a test with a sandbox that a script has filled.
  private func withSandbox(_ script: String, _ body: (SandboxReader, String) throws -> Void) async throws {
    try await TestNode.run { node in
      let path = "\(node.directory)/sandbox"
      try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
      let shell = Process()
      shell.executableURL = URL(filePath: "/bin/bash")
      shell.arguments = ["-c", script]
      shell.currentDirectoryURL = URL(filePath: path)
      try shell.run()
      shell.waitUntilExit()
      try body(try #require(try SandboxReader(path)), path)
    }
  }

  private func names(_ sandbox: SandboxReader, _ paths: String...) throws -> [String] {
    var listing = try sandbox.list(paths)
    var names: [String] = []
    // Small pages must give the same list.
    while !listing.isEmpty { names += listing.next(atMost: 2).map(\.path) }
    return names
  }

  @Test func `files are listed in the order of their paths`() async throws {
    let script = "mkdir -p b/c; touch z a b/y b/c/x .messages .reeve-job.sh; ln -s /etc b/link; mkfifo pipe"
    try await withSandbox(script) { sandbox, _ in
      #expect(try names(sandbox) == ["a", "b", "b/c", "b/c/x", "b/link", "b/y", "pipe", "z"])
      #expect(try names(sandbox, "b/c") == ["b/c", "b/c/x"])
      #expect(try names(sandbox, "b/*", "z") == ["b/y", "z"])
      var all = try sandbox.list([])
      let files = Dictionary(uniqueKeysWithValues: all.next(atMost: 100).map { ($0.path, $0) })
      #expect(files["b/link"]?.kind == .link && files["b/link"]?.target == "/etc")
      #expect(files["pipe"]?.kind == .other && files["b"]?.kind == .directory)
    }
  }

  @Test(arguments: ["../sandbox/a", "/etc/passwd", "link/passwd", "link", "none", ""])
  func `no path leads out of the sandbox`(path: String) async throws {
    try await withSandbox("touch a; ln -s /etc link") { sandbox, _ in
      #expect(throws: DataError.self) { _ = try sandbox.read(path).size }
    }
  }

  @Test func `a sandbox can be read while its directory is moved`() async throws {
    try await withSandbox("mkdir d; echo text > d/a") { sandbox, path in
      #expect(rename(path, "\(path)-moved") == 0)
      #expect(try names(sandbox) == ["d", "d/a"])
      let file = try sandbox.read("d/a")
      let content = try file.read(from: 0, atMost: 100)
      #expect(file.size == 5 && content == Array("text\n".utf8))
      #expect(try SandboxReader(path) == nil)
    }
  }

  @Test func `a name that isn't UTF-8 is listed with its problem`() async throws {
    try await withSandbox("touch $'caf\\xe9'") { sandbox, _ in
      var listing = try sandbox.list([])
      let file = try #require(listing.next(atMost: 9).first)
      #expect(file.path == "caf\\xe9" && file.problem.contains("UTF-8"))
    }
  }
}
