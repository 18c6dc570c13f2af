/// Converts the paths that users write to the only spelling that the model accepts.
package enum DeclaredPath {
  /// Removes `./` from the path of an input or an output, which may follow `SET:`.
  package static func file(_ name: String) -> String {
    let start = name.firstIndex(of: ":").map(name.index(after:)) ?? name.startIndex
    return name[..<start] + withoutDot(name[start...])
  }

  /// Removes `./` and a final `/`.
  package static func directory(_ path: String) -> String {
    withoutDot(path.hasSuffix("/") && path != "/" ? path.dropLast() : path[...])
  }

  private static func withoutDot(_ path: Substring) -> String {
    String(path.hasPrefix("./") && path != "./" ? path.dropFirst(2) : path)
  }
}
