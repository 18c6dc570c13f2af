import Foundation
import ReeveNode
import ReeveModel

/// The data that an attempt reads and writes.
struct Manifest: Equatable, Sendable {
  /// The name of the job.
  var set: String
  var inputs: [SandboxLink]
  /// Paths, which may contain the wildcards `*`, `?` and `[…]`.
  var outputs: [String]
  /// See `TaskEnd.Detail.inputDigest`.
  var inputDigest: UInt64 = 0
  /// The stamps of the inputs in the node's shares.
  var shared: [DataName: UInt64] = [:]
}

/// The manifests of attempts, as text files.
///
/// The first line is the set, and the second one `=DIGEST`. Each further line is an input (`<STAMP NAME`),
/// a shared file (`~STAMP NAME`) or an output (`>PATH`). Names contain no line breaks.
struct Manifests: Sendable {
  private let files: AttemptFiles

  init(_ files: AttemptFiles) { self.files = files }

  func write(_ manifest: Manifest, of attempt: AttemptID) throws {
    let lines =
      [manifest.set, "=\(manifest.inputDigest)"] + manifest.inputs.map { "<\($0)" }
      + manifest.outputs.map { ">\($0)" }
    let shared = manifest.shared.map { "~\($0.value) \($0.key)" }
    try files.write(Data(((lines + shared).joined(separator: "\n") + "\n").utf8), of: attempt)
  }

  /// - Returns: `nil` if there is none.
  func read(_ attempt: AttemptID) -> Manifest? {
    guard let text = files.read(attempt).flatMap({ String(data: $0, encoding: .utf8) }) else { return nil }
    let lines = text.split(separator: "\n")
    guard let set = lines.first else { return nil }
    var manifest = Manifest(set: String(set), inputs: [], outputs: [])
    for line in lines.dropFirst() {
      if line.hasPrefix("<"), let link = SandboxLink(String(line.dropFirst())) {
        manifest.inputs.append(link)
      } else if line.hasPrefix("~"), let space = line.firstIndex(of: " "),
        let name = try? DataName(parsing: String(line[space...].dropFirst()))
      {
        manifest.shared[name] = UInt64(line[..<space].dropFirst())
      } else if line.hasPrefix("=") {
        manifest.inputDigest = UInt64(line.dropFirst()) ?? 0
      } else if line.hasPrefix(">") {
        manifest.outputs.append(String(line.dropFirst()))
      }
    }
    return manifest
  }

  func remove(_ attempts: [AttemptID]) { files.remove(attempts) }
}
