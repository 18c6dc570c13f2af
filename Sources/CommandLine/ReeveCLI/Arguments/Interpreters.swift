import Glibc

/// The programs that run scripts.
enum Interpreters {
  private static let bySuffix = [
    ".py": "python3", ".sh": "bash", ".R": "Rscript", ".jl": "julia", ".js": "node", ".pl": "perl",
    ".rb": "ruby",
  ]

  /// Returns the script or module that an interpreter runs, without its directory. `nil`: none, or unclear.
  static func script(of command: [String]) -> String? {
    let program = TaskOptions.lastPart(of: command.first ?? "")
    guard program.hasPrefix("python") || program == "sh" || bySuffix.values.contains(program) else {
      return nil
    }
    let options = command.dropFirst().prefix { $0.first == "-" }
    guard let path = command.dropFirst(options.count + 1).first, !path.contains(" ") else { return nil }
    // After other options, the word could be their value.
    guard options.isEmpty || options.last == "-m" || interpreter(for: path) != nil else { return nil }
    let name = TaskOptions.lastPart(of: path)
    return name.allSatisfy { $0.isLetter || $0.isNumber || "._-".contains($0) } ? name : nil
  }

  /// Completes a command that starts with a local file, so that it can start.
  static func startable(_ command: [String]) -> [String] {
    var status = stat()
    guard let path = command.first, stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
      return command
    }
    if let interpreter = interpreter(for: path) { return [interpreter] + command }
    return access(path, X_OK) != 0 || path.contains("/") ? command : ["./\(path)"] + command.dropFirst()
  }

  private static func interpreter(for path: String) -> String? {
    bySuffix.first { path.hasSuffix($0.key) }?.value
  }
}
