import Foundation
import ReeveModel

/// A real S3 server that checks signatures. `Tests/Integration/storage/weed.py` starts it, and ends it with this process.
package struct S3Server: Sendable {
  /// A bucket that exists from the start.
  package static let bucket = "data"

  /// The variables that lead a client to the server, with the keys of its administrator.
  package let environment: [String: String]

  /// The variables with the keys of a user who may only read.
  package var readOnlyEnvironment: [String: String] {
    environment.merging(["AWS_ACCESS_KEY_ID": "test-reader", "AWS_SECRET_ACCESS_KEY": "test-reader-secret"]) {
      $1
    }
  }

  /// Whether `Scripts/test` has installed SeaweedFS. Use it as the condition of a suite.
  package static var isInstalled: Bool {
    FileManager.default.fileExists(atPath: Repository.file(".build/tools/seaweedfs/bin/weed").path)
  }

  /// The one server of this process, because a start takes seconds. Each test must use its own prefix.
  package static var shared: S3Server { get async throws { try await start.value.server } }

  /// The script ends when its input is closed, so the pipe is kept.
  private static let start = Task { () -> (server: S3Server, input: Pipe) in
    let process = Process()
    let input = Pipe()
    let output = Pipe()
    // Otherwise other children would keep the pipe open.
    _ = fcntl(input.fileHandleForWriting.fileDescriptor, F_SETFD, FD_CLOEXEC)
    process.executableURL = Repository.file("Tests/Integration/storage/weed.py")
    process.arguments = [bucket]
    process.standardInput = input
    process.standardOutput = output
    try process.run()
    // Waits on another thread, because tests share a few threads that must not block.
    let line = await withCheckedContinuation { continuation in
      Thread.detachNewThread { continuation.resume(returning: output.fileHandleForReading.availableData) }
    }
    guard let environment = try? JSONDecoder().decode([String: String].self, from: line) else {
      throw Refusal(
        .unavailable,
        "the S3 server doesn't start",
        hint: "run Tests/Integration/storage/weed.py"
      )
    }
    return (S3Server(environment: environment), input)
  }
}
