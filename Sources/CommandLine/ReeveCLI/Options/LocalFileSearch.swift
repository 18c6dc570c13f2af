import Foundation
import ReeveModel
import ReeveRuntime

/// Records the files that a job names, for a later `--resume`. `local_files.py` follows the same rules.
struct LocalFileSearch {
  private struct LimitReached: Error {}

  /// The nodes have their own versions of these files.
  private static let nodePaths = ["/bin/", "/usr/bin/", "/proc/", "/sys/"]
  /// These limits keep the search within a few milliseconds. Each file that is found allows more lookups.
  private var (wordsLeft, lookupsLeft) = (10_000, 500)
  private static let lookupsPerFile = 8
  /// A file system may not answer. The job then has no record, so that a resume warns.
  private static let timeLimit = TimeSpan.seconds(5)

  private var files = LocalFiles()
  /// Whether each pair of a name and a path is a file.
  private var known: [[String]: Bool] = [:]
  private var knownParents: Set<String> = []

  /// `parameters` are the values of the parameters of a job file.
  static func files(of job: JobSpec, parameters: [String] = []) -> LocalFiles {
    guard !job.isOpen, job.addition.isEmpty else { return LocalFiles() }
    let (result, isDone) = (LatestValue<LocalFiles>(), MonotonicSemaphore())
    Thread.detachNewThread {
      var search = LocalFileSearch()
      let isComplete = (try? search.visit(job, parameters)) != nil
      search.files.isComplete = isComplete
      result.value = search.files
      isDone.signal()
    }
    _ = isDone.wait(for: timeLimit)
    return result.value ?? LocalFiles()
  }

  /// Checks the directories of a path from the top.
  ///
  /// A file system that doesn't answer then blocks at its root. A lookup below it can keep this process from exiting.
  private mutating func hasParents(_ path: String) -> Bool {
    var (parent, status) = ("", stat())
    for name in path.split(separator: "/").dropLast() {
      parent += "/\(name)"
      guard knownParents.contains(parent) || stat(parent, &status) == 0 else { return false }
      knownParents.insert(parent)
    }
    return true
  }

  /// Starts with the words that most tasks share.
  private mutating func visit(_ job: JobSpec, _ parameters: [String]) throws {
    var directories: Set<String?> = []
    for template in job.templates {
      try addProgram(of: template)
      if directories.insert(template.directory).inserted {
        try add(parameters, in: template.directory, isParameter: true)
      }
      try add(template.fileWords + template.effectiveInheritance.map(\.value), in: template.directory)
    }
    for entry in 0..<job.entryCount where !job.arguments.range(entry).isEmpty {
      try add(job.arguments[entry], in: job.templates[Int(job.taskTemplates[entry])].directory)
    }
    for array in job.arrays {
      let template = job.templates[Int(job.taskTemplates[Int(array.entry)])]
      let patterns = array.patterns(among: template.fileWords + job.arguments[Int(array.entry)])
      guard !patterns.isEmpty else { continue }
      for element in 0..<array.count { try add(array.expand(patterns, at: element), in: template.directory) }
    }
  }

  private mutating func addProgram(of template: TaskTemplate) throws {
    guard let program = template.command.first, !program.contains("/"), !template.hasImage,
      let path = (template.environment + template.inheritedEnvironment).first(where: { $0.name == "PATH" })
    else { return }
    for part in path.value.split(separator: ":") {
      if try add(program, at: "\(part)/\(program)", in: template.directory, isParameter: false) { return }
    }
  }

  private mutating func add(_ words: [String], in directory: String?, isParameter: Bool = false) throws {
    for word in words { _ = try add(word, at: word, in: directory, isParameter: isParameter) }
  }

  /// Returns whether the file exists. Without a directory, relative paths are in the sandbox.
  private mutating func add(_ name: String, at path: String, in directory: String?, isParameter: Bool) throws
    -> Bool
  {
    wordsLeft -= 1
    guard wordsLeft >= 0, lookupsLeft > 0, files.stamps.count < LocalFiles.countMax else {
      throw LimitReached()
    }
    guard let path = path.hasPrefix("/") ? path : directory.map({ "\($0)/\(path)" }) else { return false }
    if let isFile = known[[name, path]] { return isFile }
    var status = stat()
    let isFile = hasParents(path) && stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
    known[[name, path]] = isFile
    lookupsLeft += isFile ? Self.lookupsPerFile : -1
    guard isFile, !Self.nodePaths.contains(where: path.hasPrefix) else { return isFile }
    let time = WallTime(
      microseconds: Int64(status.st_mtim.tv_sec &* 1_000_000 &+ status.st_mtim.tv_nsec / 1_000)
    )
    files.stamps.append(
      .init(name: name, bytes: Int64(status.st_size), modified: time, isParameter: isParameter)
    )
    return true
  }
}
