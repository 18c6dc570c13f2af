package import ReeveModel

/// A file in `reeve ls`.
package struct TaskFileRow: Row {
  package let file: TaskFile

  package init(_ file: TaskFile) { self.file = file }

  package var selector: String { file.path }
  package var state: String { "" }
  package static var stateColumn: Int { 0 }

  package var fields: [Field] {
    [
      Field("path", .text(file.path)),
      Field("type", .text(file.kind.rawValue)),
      Field("size", .integer(file.size)),
      Field("modified", .time(file.modified)),
      Field("executable", .flag(file.isExecutable)),
      Field("target", .word(file.target)),
      Field("problem", .word(file.problem)),
    ]
  }

  // The path comes last, because it can be long.
  package static var columns: [Table.Column] {
    [Table.Column("SIZE", isNumber: true), Table.Column("MODIFIED"), Table.Column("FILE")]
  }

  package static var wideColumns: [Table.Column] { [] }
  package func wideCells(at now: WallTime) -> [String] { [] }

  package func cells(at now: WallTime) -> [String] {
    let size = file.kind == .file ? Amounts.size(file.size) : "-"
    return [size, Cell.time(file.modified), name + (file.problem.isEmpty ? "" : " (\(file.problem))")]
  }

  private var name: String {
    switch file.kind {
    case .file, .other: Self.displayPath(file.path)
    case .directory: Self.displayPath(file.path) + "/"
    case .link: "\(Self.displayPath(file.path)) -> \(Self.displayPath(file.target))"
    }
  }

  /// Quotes names with control characters, which could change the terminal.
  private static func displayPath(_ path: String) -> String {
    path.unicodeScalars.allSatisfy { $0.isPrintable || $0 == " " } ? path : path.quoted
  }
}
