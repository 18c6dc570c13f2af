/// Converts the paths that users write to the only spelling that `DataName` accepts.
package enum DeclaredPath {
  private static let dot = UInt8(ascii: ".")
  private static let slash = UInt8(ascii: "/")

  /// Removes each directory `./` from the path of an input or an output, which may follow `SET:`.
  package static func file(_ name: String) -> String {
    guard zip(name.utf8, name.utf8.dropFirst()).contains(where: { $0 == (dot, slash) }) else { return name }
    var kept: [UInt8] = []
    var rest = name.utf8[...]
    while let byte = rest.first {
      let startsDirectory = kept.last.map { "/:".utf8.contains($0) } ?? true
      // Without a name after it, the path is invalid, and the error should show it as it was written.
      if startsDirectory, rest.starts(with: "./".utf8), let next = rest.dropFirst(2).first, next != slash {
        rest = rest.dropFirst(2)
      } else {
        kept.append(byte)
        rest = rest.dropFirst()
      }
    }
    return String(decoding: kept, as: UTF8.self)
  }

  /// Removes each `./`, and a final `/`.
  package static func directory(_ path: String) -> String {
    file(path.hasSuffix("/") && path != "/" ? String(path.dropLast()) : path)
  }
}
