import Foundation
package import ReeveModel

/// A directory whose files are sent with a job.
package struct UploadDirectory {
  /// An absolute path without links.
  private let path: String
  /// The option or parameter that errors name, such as `--upload`.
  private let option: String
  /// Whether Git chooses the files.
  private let hasGit: Bool

  /// More files would take longer to unpack than to share in another way.
  private static let filesMax = 100_000

  /// - Throws: `invalid` if it isn't a directory, or contains a home directory.
  package init(_ text: String, option: String) throws {
    self.option = option
    guard let resolvedPath = realpath(text, nil) else {
      throw Refusal(
        .invalid,
        "\(option): can't read \(text.quoted): \(String(cString: strerror(errno)))",
        hint: "name a directory" + Self.usage(", such as \(option) .", of: option)
      )
    }
    defer { free(resolvedPath) }
    let name = ForeignText(UnsafeRawBufferPointer(start: resolvedPath, count: strlen(resolvedPath)))
    guard let path = name.text else {
      throw Refusal(
        .invalid,
        "the path \(name.quoted) isn't UTF-8",
        hint: "rename the directory, or choose another one"
      )
    }
    guard Self.status(of: path).map({ $0.st_mode & S_IFMT == S_IFDIR }) == true else {
      throw Refusal(
        .invalid,
        "\(option): \(text.quoted) isn't a directory",
        hint: option.hasPrefix("-")
          ? "to send the current directory, write \(option) . \(text.shellWord)" : "name a directory"
      )
    }
    let pathPrefix = path == "/" ? "/" : "\(path)/"
    if path == "/" || Self.homes.contains(where: { $0 == path || $0.hasPrefix(pathPrefix) }) {
      throw Refusal(
        .invalid,
        "\(option) would send \(path.quoted), which contains your home directory",
        hint: "change to the directory of your project, or name it"
          + Self.usage(" with \(option) DIR", of: option)
      )
    }
    var parent = path[...]
    while !parent.isEmpty, access("\(parent)/.git", F_OK) != 0 {
      parent = parent[..<(parent.lastIndex(of: "/") ?? parent.startIndex)]
    }
    (self.path, hasGit) = (path, !parent.isEmpty)
  }

  /// Returns a part of a hint if it is for the command line.
  private static func usage(_ text: String, of option: String) -> String { option.hasPrefix("-") ? text : "" }

  private var withOption: String { Self.usage(" with \(option) DIR", of: option) }

  private static var homes: [String] {
    let entry = getpwuid(getuid())?.pointee.pw_dir.map { String(cString: $0) }
    return [ProcessInfo.processInfo.environment["HOME"], entry].compactMap(\.self).compactMap { home in
      guard let resolvedPath = realpath(home, nil) else { return nil }
      defer { free(resolvedPath) }
      return String(cString: resolvedPath)
    }
  }

  /// Links are not followed. `nil`: nothing is there.
  private static func status(of path: String) -> stat? {
    var fileStatus = stat()
    return lstat(path, &fileStatus) == 0 ? fileStatus : nil
  }

  // MARK: Files

  /// Returns the files, sorted by path.
  /// - Throws: `invalid` if there are none or too many.
  package func files() throws -> [UploadedFile] {
    // The keys are bytes, because Swift treats different encodings of an accented letter as one string.
    var files: [[UInt8]: UploadedFile] = [:]
    try collect("", into: &files)
    let largest = files.values.max { ($0.size, $1.path) < ($1.size, $0.path) }
    guard let largest else {
      throw Refusal(
        .invalid,
        "\(option): \(path.quoted) has no files\(hasGit ? " that Git doesn't ignore" : "")",
        hint: "name another directory\(withOption)"
      )
    }
    if files[Array(UploadedInput.path.utf8)] != nil {
      throw Refusal(
        .invalid,
        "\(option): tasks can't have a file named \(UploadedInput.path.quoted)",
        hint: "rename the file"
      )
    }
    let bytes = files.values.reduce(0) { $0 + $1.size }
    if bytes > Limits.uploadBytes {
      throw Refusal(
        .invalid,
        "\(option): the files of \(path.quoted) have \(Amounts.size(bytes)), and at most "
          + "\(Amounts.size(Limits.uploadBytes)) can be sent; the largest is \(largest.path.quoted) "
          + "(\(Amounts.size(largest.size)))",
        hint: "\(advice), and keep large data where all nodes can read it"
      )
    }
    return files.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value)
  }

  /// Reads some of the files into an archive.
  package func pack(_ files: [UploadedFile]) throws -> PackedArchive {
    var tar = TarArchive()
    for var file in files {
      let content = file.target == nil ? try read("\(path)/\(file.path)") : []
      // The file may have changed since it was listed.
      file.size = Int64(content.count)
      tar.add(file, content)
    }
    return PackedArchive(tar)
  }

  private func read(_ path: String) throws -> [UInt8] {
    let file = fopen(path, "re")
    defer { if let file { fclose(file) } }
    if let file, case let bytes = Self.readToEnd(file), ferror(file) == 0 { return bytes }
    let reason = String(cString: strerror(errno))
    throw Refusal(
      .invalid,
      "\(option): can't read \(path.quoted): \(reason)",
      hint: "\(advice), or change the file's permissions"
    )
  }

  private static func readToEnd(_ file: UnsafeMutablePointer<FILE>) -> [UInt8] {
    var bytes: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 64 << 10)
    while case let count = fread(&chunk, 1, chunk.count, file), count > 0 { bytes += chunk[..<count] }
    return bytes
  }

  /// How to leave a file out, as the start of a sentence.
  private var advice: String {
    hasGit ? "add it to .gitignore" : "choose a smaller directory\(withOption)"
  }

  /// Adds the files below a directory. Repositories in it have their own rules.
  private func collect(_ prefix: String, into files: inout [[UInt8]: UploadedFile]) throws {
    for name in try hasGit ? namesFromGit(in: prefix) : names(in: prefix) {
      let name = prefix + (name.hasSuffix("/") ? String(name.dropLast()) : name)
      guard let fileStatus = Self.status(of: "\(path)/\(name)") else {
        // Git also names files that were deleted.
        if errno == ENOENT || errno == ENOTDIR { continue }
        throw Refusal(
          .invalid,
          "\(option): can't read \(name.quoted): \(String(cString: strerror(errno)))",
          hint: advice
        )
      }
      let modified = Int64(fileStatus.st_mtim.tv_sec)
      switch fileStatus.st_mode & S_IFMT {
      case S_IFREG:
        let isExecutable = fileStatus.st_mode & S_IXUSR != 0
        files[Array(name.utf8)] = UploadedFile(
          path: name,
          size: Int64(fileStatus.st_size),
          modified: modified,
          isExecutable: isExecutable
        )
      case S_IFLNK:
        let target = try FileManager.default.destinationOfSymbolicLink(atPath: "\(path)/\(name)")
        files[Array(name.utf8)] = UploadedFile(path: name, size: 0, modified: modified, target: target)
      case S_IFDIR:
        // A submodule that wasn't checked out is empty.
        if !hasGit || access("\(path)/\(name)/.git", F_OK) == 0 { try collect("\(name)/", into: &files) }
      default: break
      }
      guard files.count <= Self.filesMax else {
        throw Refusal(
          .invalid,
          "\(option): \(path.quoted) has more than \(Amounts.count(Self.filesMax)) files",
          hint: "choose a smaller directory\(withOption)"
        )
      }
    }
  }

  private func names(in directory: String) throws -> [String] {
    guard let stream = opendir("\(path)/\(directory)") else {
      let name = "\(path)/\(directory)".quoted
      throw Refusal(
        .invalid,
        "\(option): can't read the directory \(name)",
        hint: "change its permissions, or choose another directory"
      )
    }
    defer { closedir(stream) }
    var names: [String] = []
    while let entry = readdir(stream) {
      let name = withUnsafeBytes(of: &entry.pointee.d_name) { ForeignText($0.prefix { $0 != 0 }) }
      names.append(try text(of: name))
    }
    return names.filter { $0 != "." && $0 != ".." }
  }

  private func text(of name: ForeignText) throws -> String {
    if let text = name.text { return text }
    throw Refusal(
      .invalid,
      "\(option): the name \(name.quoted) isn't UTF-8",
      hint: "\(advice), or rename the file"
    )
  }

  /// Lists the tracked files, and the new ones that aren't ignored.
  private func namesFromGit(in directory: String) throws -> [String] {
    let quotedPath = "\(path)/\(directory)".shellWord
    let line = "git -C \(quotedPath) ls-files --cached --others --exclude-standard -z"
    guard let output = popen(line, "re") else {
      throw Refusal(.invalid, "\(option): can't start git: \(String(cString: strerror(errno)))")
    }
    let bytes = Self.readToEnd(output)
    guard pclose(output) == 0 else {
      throw Refusal(
        .invalid,
        "\(option): git can't list the files of \(path.quoted)",
        hint: "check the repository with `git status`"
      )
    }
    return try bytes.split(separator: 0).map { try text(of: ForeignText($0)) }
  }
}
