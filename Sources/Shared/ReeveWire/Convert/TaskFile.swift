package import ReeveModel

extension Reeve_V1_TaskFile {
  package init(_ file: TaskFile) {
    self.init()
    path = file.path
    kind =
      switch file.kind {
      case .file: .file
      case .directory: .directory
      case .link: .link
      case .other: .other
      }
    size = file.size
    modifiedMicros = file.modified.microseconds
    executable = file.isExecutable
    target = file.target
    problem = file.problem
  }
}

extension TaskFile {
  package init(wire: Reeve_V1_TaskFile) throws(WireError) {
    let kind: Kind =
      switch wire.kind {
      case .file: .file
      case .directory: .directory
      case .link: .link
      case .other, .UNRECOGNIZED: .other
      }
    self.init(
      path: wire.path,
      kind: kind,
      size: try check("size", wire.size, in: Limits.amounts),
      // Files can be dated before 1970.
      modified: WallTime(microseconds: wire.modifiedMicros),
      isExecutable: wire.executable,
      target: wire.target,
      problem: wire.problem
    )
  }
}
