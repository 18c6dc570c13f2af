/// A file in the sandbox of a task.
package struct TaskFile: Hashable, Sendable {
  package enum Kind: String, Sendable, CaseIterable {
    case file, directory, link
    /// A pipe, a socket or a device.
    case other
  }

  /// The number of files that one request can read. With the longest paths, it then has 4 MiB.
  package static let readsMax = 10_000

  /// Relative to the sandbox.
  package var path: String
  package var kind: Kind
  /// Bytes. Only files have a size.
  package var size: Int64
  package var modified: WallTime
  package var isExecutable: Bool
  /// The target of a link.
  package var target: String
  /// The reason why the file can't be read. Empty: there is none.
  package var problem: String

  package init(
    path: String,
    kind: Kind,
    size: Int64 = 0,
    modified: WallTime = .none,
    isExecutable: Bool = false,
    target: String = "",
    problem: String = ""
  ) {
    self.path = path
    self.kind = kind
    self.size = size
    self.modified = modified
    self.isExecutable = isExecutable
    self.target = target
    self.problem = problem
  }

  /// Whether the path stays below the sandbox. Nodes send no other paths, unless they are malicious.
  package var isPathValid: Bool {
    !path.utf8.contains(0) && path.rawPathParts.allSatisfy { !$0.isEmpty && $0 != "." && $0 != ".." }
  }

  /// The paths of all directories above the file, except the sandbox.
  var parents: some Sequence<String> {
    let parts = path.rawPathParts
    return parts.indices.dropFirst().lazy.map { parts[..<$0].joined(separator: "/") }
  }

  /// Whether a link stays below the sandbox, wherever that is.
  ///
  /// `..` is only allowed at the start of the target. After a name, it could follow another link.
  package var isTargetInside: Bool {
    guard target.rawPathParts.first != "", !target.utf8.contains(0) else { return false }
    let parts = target.rawPathParts.filter { !$0.isEmpty && $0 != "." }
    let upwards = parts.prefix { $0 == ".." }.count
    return upwards < path.rawPathParts.count && !parts.dropFirst(upwards).contains("..")
  }
}

extension String {
  /// The parts between slashes, also empty ones.
  ///
  /// This splits bytes as the kernel does. Swift joins a slash and a following accent into one character.
  package var rawPathParts: [String] {
    utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
  }
}
