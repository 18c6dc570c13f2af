import CoreFoundation
import Foundation
import Glibc
package import Logging
package import ReeveModel

// Programs that a master or an agent runs with its own rights.
extension FileTrust {
  /// The limit of the kernel for the links in a path.
  private static let linksMax = 40
  /// The kernel reads this many bytes of a line `#!`.
  private static let firstLineBytes = 256
  /// Words of a shell command that stand before a program or a script.
  private static let commandPrefixWords: Set<Substring> = [
    "sh", "bash", "python", "python3", "perl", ".", "source", "exec", "env", "timeout", "nice", "if", "then",
    "else", "do", "!", "{",
  ]

  /// Checks a program, the interpreter in its first line, and all directories and links on their paths.
  ///
  /// The caller reports a missing program.
  package static func check(program path: String, field: String) throws(Refusal) {
    if !isInstalledWithReeve(path),
      let problem = weakness(of: path) ?? interpreter(of: path).flatMap(weakness)
    {
      throw Refusal(
        .denied,
        field: field,
        "another user could replace \"\(path)\", which runs as \(userName(of: geteuid())): \(problem)",
        hint: "copy the program to a directory that only you or root can change, and run `chmod go-w` on it"
      )
    }
  }

  /// Checks the programs and scripts that a shell command names by their paths.
  ///
  /// Arguments aren't checked, because they may be shared directories or mounts that hang.
  package static func check(command: String, field: String) throws(Refusal) {
    for part in command.filter({ !"\"'".contains($0) }).split(whereSeparator: ";&|()`\n".contains) {
      for word in part.split(whereSeparator: \.isWhitespace) {
        if word.contains("=") || word.first == "-" || word.first?.isNumber == true { continue }
        if word.contains(where: "<>$".contains) { break }
        if word.contains("/") { try check(program: String(word), field: field) }
        guard commandPrefixWords.contains(word.split(separator: "/").last ?? word) else { break }
      }
    }
  }

  /// Checks the `credential_process` of an AWS profile.
  @Sendable package static func check(credentialProcess command: String) throws {
    try check(command: command, field: "")
  }

  /// Removes the directories that other users can change from the `PATH` of root or of the system's server.
  ///
  /// An ordinary user keeps them, because the software of a site often belongs to another account.
  package static func restrictSearchPath(log: Logger) {
    guard geteuid() == 0 || userName(of: geteuid()) == serverUser, let path = getenv("PATH") else { return }
    let directories = String(cString: path).components(separatedBy: ":")
    let safeDirectories = directories.filter { directory in
      // The last name stands for a program that a user could add.
      let problem = directory.hasPrefix("/") ? weakness(of: "\(directory)/\(UUID())") : "it is relative"
      guard let problem else { return true }
      log.warning("directory in PATH ignored", metadata: ["path": "\(directory)", "reason": "\(problem)"])
      return false
    }
    if safeDirectories != directories {
      setenv("PATH", safeDirectories.isEmpty ? "/usr/bin:/bin" : safeDirectories.joined(separator: ":"), 1)
    }
  }

  /// Whether a file is as safe as this program, which the operator has chosen to run.
  private static func isInstalledWithReeve(_ path: String) -> Bool {
    var ownStatus = stat()
    var fileStatus = stat()
    guard let program = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe"),
      program.components(separatedBy: "/").dropLast() == path.components(separatedBy: "/").dropLast(),
      stat("/proc/self/exe", &ownStatus) == 0, lstat(path, &fileStatus) == 0
    else { return false }
    return (fileStatus.st_uid, fileStatus.st_gid, fileStatus.st_mode) == (
      ownStatus.st_uid, ownStatus.st_gid, ownStatus.st_mode
    )
  }

  private static func interpreter(of path: String) -> String? {
    let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)
    guard file >= 0 else { return nil }
    defer { close(file) }
    var bytes = [UInt8](repeating: 0, count: firstLineBytes)
    guard read(file, &bytes, firstLineBytes) > 0, bytes.starts(with: "#!".utf8) else { return nil }
    return bytes.dropFirst(2).split { $0 <= 0x20 }.first.map { String(decoding: $0, as: UTF8.self) }
  }

  /// Follows a path as the kernel does, and describes the first part that another user controls. `nil`: none.
  private static func weakness(of path: String) -> String? {
    let absolutePath = path.hasPrefix("/") ? path : "\(FileManager.default.currentDirectoryPath)/\(path)"
    var names = absolutePath.split(separator: "/")[...]
    var directory = ""
    var links = 0
    var root = stat()
    var fileStatus = stat()
    // In a user namespace, the files of root have another owner.
    stat("/", &root)
    while let name = names.popFirst(), links <= linksMax {
      let next = "\(directory)/\(name)"
      guard lstat(next, &fileStatus) == 0 else {
        let isOpen = stat(directory, &fileStatus) == 0 && isWritableByOthers(fileStatus)
        return isOpen ? "other users can write to \"\(directory)\"" : nil
      }
      guard [0, geteuid(), root.st_uid].contains(fileStatus.st_uid) else {
        return "\"\(next)\" belongs to the user \(userName(of: fileStatus.st_uid))"
      }
      if let target = try? FileManager.default.destinationOfSymbolicLink(atPath: next) {
        names = (target.split(separator: "/") + Array(names))[...]
        if target.hasPrefix("/") { directory = "" }
        links += 1
        continue
      }
      // In a directory such as /tmp, users can replace only their own files.
      let isSticky = fileStatus.st_mode & S_IFMT == S_IFDIR && fileStatus.st_mode & S_ISVTX != 0
      if !isSticky, isWritableByOthers(fileStatus) { return "other users can write to \"\(next)\"" }
      directory = next
    }
    return nil
  }
}
