package import ReeveModel

/// The parts of buckets that a node gives to tasks as inputs.
///
/// The agent reads objects with its own credentials. So the operator must list the prefixes that all users may read.
package struct ObjectInputRule: Hashable, Sendable {
  private let allowed: [String]
  private let reserved: [String]

  /// - Parameters:
  ///   - allowed: URLs of prefixes, each with a final slash.
  ///   - reserved: Prefixes with the outputs and checkpoints of all users. They take precedence.
  package init(allowed: [String] = [], reserved: [String] = []) {
    self.allowed = allowed
    self.reserved = reserved
  }

  /// The reason why a task doesn't get an input. `nil`: it does.
  package func problem(with input: DataName) -> String? {
    // Keys are compared as bytes, as S3 does. A combining mark would otherwise hide the slash before it.
    let url = input.url.utf8
    let overlap = reserved.first { url.starts(with: $0.utf8) || input.isPrefix && $0.utf8.starts(with: url) }
    if let overlap {
      return "The input \(input.url) overlaps \(overlap), where Reeve keeps the files of all users. "
        + "Use another prefix, or name the output of a job as JOB:PATH."
    }
    guard !allowed.contains(where: { url.starts(with: $0.utf8) }) else { return nil }
    if allowed.contains("\(input.url)/") {
      return "The input \(input.url) names a prefix. End it with a slash."
    }
    let allowedText = allowed.isEmpty ? "" : " It allows \(allowed.joined(separator: ", "))."
    let parent = input.url.split(separator: "/", omittingEmptySubsequences: false).dropLast()
    return "The node doesn't allow the input \(input.url).\(allowedText) "
      + "Add `--allow-input \(parent.joined(separator: "/"))` to `reeve agent`, to `reeve up`, "
      + "or to the agentArguments of the node's pool."
  }
}
