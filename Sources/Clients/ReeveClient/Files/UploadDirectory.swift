import Foundation
import ReeveModel
import ReeveRuntime

/// A directory whose files are sent with a job.
package struct UploadDirectory {
  /// An absolute path without links.
  private let path: String
  /// The option or parameter that errors name, such as `--upload`.
  private let option: String
  /// The top of the Git repository that contains the directory. Empty: there is none.
  private let repository: String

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
          ? "send the current directory with `\(option) .`, and name \(text.shellWord) in the command"
          : "name a directory"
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
    self.path = path
    repository = String(parent)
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

  /// Reads the files into archives.
  /// - Parameter jobFile: a file with this content is left out. Otherwise each edit of a step would change all steps.
  /// - Returns: the archives, and a warning for each kind of file that tasks won't find as it is here.
  /// - Throws: `invalid` if there are no files or too many.
  package func pack(jobFile: [UInt8]? = nil) throws -> (archives: [PackedArchive], warnings: [String]) {
    var choice = try choose()
    guard !choice.files.isEmpty else {
      throw Refusal(
        .invalid,
        "\(option): \(path.quoted) has no files to send",
        hint: "name another directory\(withOption)"
      )
    }
    choice.files = try choice.files.filter { _, file in
      guard let jobFile, file.size > 0, file.size == Int64(jobFile.count) else { return true }
      return try read("\(path)/\(file.path)") != jobFile
    }
    let files = try checked(choice.files)
    var listing = ""
    // An empty archive still lets tasks start in their sandboxes.
    let groups: [[UploadedFile]] = files.isEmpty ? [[]] : files.dividedIntoArchives()
    var archives = try groups.map { files in
      var tar = TarArchive()
      for var file in files {
        let content = file.target == nil && !file.isDirectory ? try read("\(path)/\(file.path)") : []
        // The file may have changed since it was listed.
        file.size = Int64(content.count)
        tar.add(file, content)
        // The Python client computes the same digest.
        listing +=
          "\(file.path)\0\(file.isExecutable ? 1 : 0)\0\(file.target ?? "")\0\(DataChecksum.sha256(of: content))"
      }
      return PackedArchive(tar)
    }
    let digest = DataChecksum.sha256(of: Array(listing.utf8))
    for i in archives.indices { archives[i].digest = digest }
    let links = files.filter { !reachesTarget($0, in: choice) }.map(\.path)
    let problems = [
      (choice.special.sorted(), "isn't sent, because it is a pipe, a socket or a device"),
      (links, "is a link to a file that isn't sent"),
      (choice.usesGitignore ? [] : files.map(\.path), "is sent, although .gitignore excludes all files"),
    ]
    let warnings = problems.filter { !$0.0.isEmpty }.map { paths, problem in
      "\(option): \(paths[0].quoted) \(problem)" + (paths.count > 1 ? " (and \(paths.count - 1) more)" : "")
    }
    return (archives, warnings)
  }

  /// Whether a link leads to the same in a task's copy as here.
  private func reachesTarget(_ file: UploadedFile, in choice: Choice) -> Bool {
    guard let target = file.target else { return true }
    guard !target.hasPrefix("/") else { return false }
    var names = file.path.rawPathParts.dropLast()
    for name in target.rawPathParts where name != "." && !name.isEmpty {
      if name != ".." { names.append(name) } else if names.popLast() == nil { return false }
      if choice.ignored.contains(names.joined(separator: "/")) { return false }
    }
    return true
  }

  /// Returns the files, sorted by path.
  private func checked(_ files: [[UInt8]: UploadedFile]) throws -> [UploadedFile] {
    let largest = files.values.max { ($0.size, $1.path) < ($1.size, $0.path) }
    guard let largest else { return [] }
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
  private var advice: String { "add it to .reeveignore" }

  // MARK: Choice

  private struct Choice {
    var usesGitignore = true
    /// The keys are bytes, because Swift treats different encodings of an accented letter as one string.
    var files: [[UInt8]: UploadedFile] = [:]
    var ignored: Set<String> = []
    /// Pipes, sockets and devices.
    var special: [String] = []
  }

  /// The rules for the files of a directory, in the order of their precedence.
  private struct Rules {
    var own = IgnoreRules()
    /// Absolute paths. `nil`: no repository decides.
    var ignoredByGit: Set<String>?
    var gitignore = IgnoreRules()
  }

  private func choose() throws -> Choice {
    var choice = Choice()
    var rules = Rules()
    // The user has named the directory, so it is sent even if its repository ignores it.
    let isInside = !repository.isEmpty && repository != path
    if repository == path || isInside && Self.git("check-ignore -q \(path.shellWord)", in: repository) == nil
    {
      rules.ignoredByGit = try ignoredByGit(in: path, of: repository)
    }
    try collect("", rules, into: &choice)
    // Files such as .gitkeep only keep an ignored directory in its repository.
    let isEmpty = choice.files.values.allSatisfy { $0.isDirectory || isInside && $0.path.hasPrefix(".git") }
    guard isEmpty, !choice.ignored.isEmpty else { return choice }
    choice = Choice(usesGitignore: false)
    try collect("", Rules(), into: &choice)
    return choice
  }

  /// Adds the rules of a directory to those of its parent. Repositories in it have their own.
  private func rules(in prefix: String, below parent: Rules, usesGitignore: Bool) throws -> Rules {
    var rules = parent
    let directory = "\(path)/\(prefix)"
    let depth = prefix.rawPathParts.count - 1
    func has(_ name: String) -> Bool { access(directory + name, F_OK) == 0 }
    if has(".reeveignore") { rules.own.add(try read(directory + ".reeveignore"), depth: depth) }
    if rules.ignoredByGit == nil {
      if usesGitignore, has(".gitignore") {
        rules.gitignore.add(try read(directory + ".gitignore"), depth: depth)
      }
    } else if depth > 0, has(".git") {
      rules.ignoredByGit = try ignoredByGit(in: directory, of: String(directory.dropLast()))
    }
    return rules
  }

  /// Adds the files below a directory.
  private func collect(_ prefix: String, _ parent: Rules, into choice: inout Choice) throws {
    let rules = try rules(in: prefix, below: parent, usesGitignore: choice.usesGitignore)
    for entry in try names(in: prefix) where entry.text != ".git" {
      let name = prefix + String(decoding: entry.bytes, as: UTF8.self)
      let isDirectory = Self.status(of: "\(path)/\(name)").map { $0.st_mode & S_IFMT == S_IFDIR } ?? true
      let verdict =
        rules.own.ignores(name, isDirectory: isDirectory) ?? rules.ignoredByGit?.contains("\(path)/\(name)")
      if (verdict ?? rules.gitignore.ignores(name, isDirectory: isDirectory)) == true {
        choice.ignored.insert(name)
        continue
      }
      guard entry.text != nil else {
        throw Refusal(
          .invalid,
          "\(option): the name \(entry.quoted) isn't UTF-8",
          hint: "\(advice), or rename the file"
        )
      }
      guard let fileStatus = Self.status(of: "\(path)/\(name)") else {
        // The file was deleted meanwhile.
        if errno == ENOENT { continue }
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
        choice.files[Array(name.utf8)] = UploadedFile(
          path: name,
          size: Int64(fileStatus.st_size),
          modified: modified,
          isExecutable: isExecutable
        )
      case S_IFLNK:
        let target = try FileManager.default.destinationOfSymbolicLink(atPath: "\(path)/\(name)")
        choice.files[Array(name.utf8)] = UploadedFile(path: name, size: 0, modified: modified, target: target)
      case S_IFDIR:
        if try names(in: name).isEmpty {
          choice.files[Array("\(name)/".utf8)] = UploadedFile(
            path: "\(name)/",
            size: 0,
            modified: modified,
            isExecutable: true
          )
        } else {
          try collect("\(name)/", rules, into: &choice)
        }
      default: choice.special.append(name)
      }
      guard choice.files.count <= Self.filesMax else {
        throw Refusal(
          .invalid,
          "\(option): \(path.quoted) has more than \(Amounts.count(Self.filesMax)) files",
          hint: "add some to .reeveignore, or choose a smaller directory\(withOption)"
        )
      }
    }
  }

  private func names(in directory: String) throws -> [ForeignText] {
    guard let stream = opendir("\(path)/\(directory)") else {
      let name = "\(path)/\(directory)".quoted
      throw Refusal(
        .invalid,
        "\(option): can't read the directory \(name)",
        hint: "\(advice), or change its permissions"
      )
    }
    defer { closedir(stream) }
    var names: [ForeignText] = []
    while let entry = readdir(stream) {
      let name = withUnsafeBytes(of: &entry.pointee.d_name) { ForeignText($0.prefix { $0 != 0 }) }
      names.append(name)
    }
    return names.filter { $0.text != "." && $0.text != ".." }
  }

  /// Asks Git, which also knows the tracked files and the user's global rules.
  private func ignoredByGit(in directory: String, of repository: String) throws -> Set<String> {
    let words = "status --porcelain -z --no-renames --ignored=matching -unormal --ignore-submodules ."
    guard let bytes = Self.git(words, in: directory) else {
      throw Refusal(
        .invalid,
        "\(option): git can't list the files of \(directory.quoted)",
        hint: "check the repository with `git status`"
      )
    }
    return Set(
      bytes.split(separator: 0).filter { $0.starts(with: "!! ".utf8) }.map { line in
        let name = line.dropFirst(3).dropLast(line.last == UInt8(ascii: "/") ? 1 : 0)
        return "\(repository)/\(String(decoding: name, as: UTF8.self))"
      }
    )
  }

  /// The output of a command. `nil`: it has failed.
  private static func git(_ words: String, in directory: String) -> [UInt8]? {
    guard let output = popen("git --no-optional-locks -C \(directory.shellWord) \(words)", "re") else {
      return nil
    }
    let bytes = readToEnd(output)
    return pclose(output) == 0 ? bytes : nil
  }
}
