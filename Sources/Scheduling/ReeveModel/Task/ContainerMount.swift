/// A file or directory of the node that a container sees, written `SOURCE[:TARGET][:ro]`.
package struct ContainerMount: Hashable, Sendable {
  /// Absolute path on the node.
  package var source: String
  /// Absolute path in the container.
  package var target: String
  package var isReadOnly: Bool

  /// Creates a mount. Without a target, the container sees the source under its own path.
  package init(source: String, target: String? = nil, isReadOnly: Bool = false) {
    self.source = source
    self.target = target ?? source
    self.isReadOnly = isReadOnly
  }

  /// The mount in the format that `init(parsing:in:field:)` reads.
  package var text: String { source + (target == source ? "" : ":\(target)") + (isReadOnly ? ":ro" : "") }

  /// Parses `/data`, `/data:ro`, `/data:/mnt` or `/data:/mnt:ro`. `:rw` is allowed, too.
  /// - Parameters:
  ///   - text: the mount.
  ///   - directory: the absolute path that a relative source starts from. `nil`: the source must be absolute.
  ///   - field: the field that errors name.
  /// - Throws: a refusal if the mount is invalid.
  package init(parsing text: String, in directory: String? = nil, field: String) throws(Refusal) {
    var parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
    let mode = parts.count > 1 && (parts.last == "ro" || parts.last == "rw") ? parts.removeLast() : "rw"
    guard parts.count <= 2, !parts.contains("") else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid mount \(text.quoted)",
        hint: "write SOURCE[:TARGET][:ro], such as /data or /data:/mnt:ro"
      )
    }
    let source = parts[0].absolutePath(from: directory)
    self.init(source: source, target: parts.count > 1 ? parts[1] : nil, isReadOnly: mode == "ro")
    try validate(field: field)
  }

  fileprivate func validate(field: String) throws(Refusal) {
    try Self.validate(source, as: "source", field: field)
    try Self.validate(target, as: "target", field: field)
    if targetParts.first == "proc" || targetParts == ["dev"] {
      throw Refusal(
        .invalid,
        field: field,
        "invalid mount target \(target.quoted): each container has its own /\(targetParts[0])",
        hint: "use another target, such as /mnt"
      )
    }
    if targetParts.isEmpty || targetParts.contains("..") {
      throw Refusal(
        .invalid,
        field: field,
        "invalid mount target \(target.quoted)",
        hint: "use a directory below '/' without '..', such as /mnt"
      )
    }
  }

  fileprivate var targetParts: [Substring] { target.pathParts }

  private static func validate(_ path: String, as part: String, field: String) throws(Refusal) {
    if !path.hasPrefix("/") {
      throw Refusal(
        .invalid,
        field: field,
        "mount \(part) \(path.quoted) isn't an absolute path",
        hint: "start it with '/', such as /data:/mnt:ro"
      )
    }
    // Drivers get mounts as lines with tabs, and engines separate the parts with colons.
    if path.utf8.count > Limits.pathBytes || path.utf8.contains(where: { $0 < 0x20 || $0 == 0x3a }) {
      throw Refusal(
        .invalid,
        field: field,
        "invalid mount \(part) \(path.quoted)",
        hint: "use at most \(Limits.pathBytes) bytes without ':' and control characters"
      )
    }
  }
}

extension [ContainerMount] {
  func validate(field: String) throws(Refusal) {
    if count > Limits.mounts {
      throw Refusal(
        .tooLarge,
        field: field,
        "too many mounts (\(count))",
        hint: "use at most \(Limits.mounts), or mount a parent directory"
      )
    }
    var targets: Set<[Substring]> = []
    for mount in self {
      try mount.validate(field: field)
      guard targets.insert(mount.targetParts).inserted else {
        throw Refusal(
          .duplicate,
          field: field,
          "two mounts have the target \(mount.target.quoted)",
          hint: "remove one of them, or give it another target"
        )
      }
    }
  }

  /// These mounts and later ones. A later mount replaces the one with the same target.
  package func overridden(by overrides: [ContainerMount]) -> [ContainerMount] {
    filter { mount in !overrides.contains { $0.targetParts == mount.targetParts } } + overrides
  }

  /// The innermost mount that contains a path of the container.
  package func mount(containing path: String) -> ContainerMount? {
    filter { path.pathParts.starts(with: $0.target.pathParts) }
      .max { $0.target.pathParts.count < $1.target.pathParts.count }
  }

  /// The path on the node of a directory in the container.
  package func pathOnNode(of path: String) -> String {
    guard let mount = mount(containing: path) else { return path }
    return ([mount.source[...]] + path.pathParts.dropFirst(mount.target.pathParts.count)).joined(
      separator: "/"
    )
  }
}

extension String {
  /// The names in a path, without `.`.
  package var pathParts: [Substring] { rawPathParts.filter { $0 != "." && !$0.isEmpty }.map { $0[...] } }
}
