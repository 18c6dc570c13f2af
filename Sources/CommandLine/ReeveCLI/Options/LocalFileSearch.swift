import Foundation
import ReeveModel
import ReeveRuntime

/// Records the files that a job names, for a later `--resume`. `local_files.py` follows the same rules.
struct LocalFileSearch {
  /// The limits of a search. If a file system doesn't answer in time, the job has no record.
  struct Effort {
    var names: Int
    /// Each file that is found allows more lookups.
    var lookups: Int
    var files: Int
    var time: TimeSpan

    /// It takes a few milliseconds. A later `--resume` judges the remaining files by their times.
    static let brief = Effort(names: 10_000, lookups: 500, files: LocalFiles.countMax, time: .seconds(5))
    /// For `--resume`. The limits only protect the memory of this process.
    static let thorough = Effort(names: 5_000_000, lookups: 5_000_000, files: .max, time: .seconds(120))
  }

  private struct LimitReached: Error {}

  /// The nodes have their own versions of these files.
  private static let nodePaths = ["/bin/", "/usr/bin/", "/proc/", "/sys/"]
  private static let lookupsPerFile = 8

  private var effortLeft: Effort
  private var stamps: [LocalFiles.Stamp] = []
  /// Each name that was looked up, with its directory and its search path.
  private var known: Set<[String?]> = []
  private var knownParents: Set<String> = []

  static func files(of job: JobSpec, effort: Effort) -> LocalFiles {
    guard !job.isOpen, job.addition.isEmpty else { return LocalFiles() }
    let result = LatestValue<LocalFiles>()
    let isDone = MonotonicSemaphore()
    Thread.detachNewThread {
      var search = LocalFileSearch(effortLeft: effort)
      var files = LocalFiles()
      files.isComplete = (try? search.visit(job)) != nil && search.stamps.count <= LocalFiles.countMax
      files.stamps = Array(search.stamps.sorted { $0.changed > $1.changed }.prefix(LocalFiles.countMax))
      result.value = files
      isDone.signal()
    }
    _ = isDone.wait(for: effort.time)
    return result.value ?? LocalFiles()
  }

  /// Checks the directories of a path from the top.
  ///
  /// A file system that doesn't answer then blocks at its root. A lookup below it can keep this process from exiting.
  private mutating func hasParents(_ path: String) -> Bool {
    var parent = ""
    var status = stat()
    for name in path.split(separator: "/").dropLast() {
      parent += "/\(name)"
      guard knownParents.contains(parent) || stat(parent, &status) == 0 else { return false }
      knownParents.insert(parent)
    }
    return true
  }

  /// Starts with the names that most tasks share.
  private mutating func visit(_ job: JobSpec) throws {
    for template in job.templates {
      let searchPath = template.hasImage ? nil : template.variable("PATH")
      try add(template.fileNames, of: template, searchPath: searchPath)
      try add(template.effectiveInheritance.map(\.value), of: template)
    }
    for entry in 0..<job.entryCount where !job.arguments.range(entry).isEmpty {
      let template = job.templates[Int(job.taskTemplates[entry])]
      let searchPath = template.hasImage ? nil : template.variable("PATH")
      try add(job.arguments[entry].flatMap(LocalFiles.names), of: template, searchPath: searchPath)
    }
    for array in job.arrays {
      let template = job.templates[Int(job.taskTemplates[Int(array.entry)])]
      let names = template.fileNames + job.arguments[Int(array.entry)].flatMap(LocalFiles.names)
      let patterns = array.patterns(among: names)
      guard !patterns.isEmpty else { continue }
      for element in 0..<array.count { try add(array.fileNames(patterns, at: element), of: template) }
    }
  }

  /// Looks for each name as a file, and as a program in the search path.
  private mutating func add(_ names: [String], of template: TaskTemplate, searchPath: String? = nil) throws {
    for name in names {
      effortLeft.names -= 1
      guard effortLeft.names >= 0, effortLeft.lookups > 0, stamps.count < effortLeft.files else {
        throw LimitReached()
      }
      let path = template.expandingStart(of: name)
      guard known.insert([name, path, template.directory, searchPath]).inserted else { continue }
      _ = add(name, at: path, in: template.directory)
      guard let searchPath, name.utf8.allSatisfy({ !"/ %$".utf8.contains($0) }) else { continue }
      for part in searchPath.split(separator: ":") {
        if add(name, at: "\(part)/\(name)", in: template.directory) { break }
      }
    }
  }

  /// Returns whether the file exists. Without a directory, relative paths are in the sandbox.
  private mutating func add(_ name: String, at path: String, in directory: String?) -> Bool {
    guard let path = path.hasPrefix("/") ? path : directory.map({ "\($0)/\(path)" }) else { return false }
    var link = stat()
    var file = stat()
    let isFile =
      hasParents(path) && stat(path, &file) == 0 && file.st_mode & S_IFMT == S_IFREG
      && lstat(path, &link) == 0
    effortLeft.lookups += isFile ? Self.lookupsPerFile : -1
    guard isFile, !Self.nodePaths.contains(where: path.hasPrefix) else { return isFile }
    let micros = [link, file].map { Int64($0.st_ctim.tv_sec &* 1_000_000 &+ $0.st_ctim.tv_nsec / 1_000) }
    let changed = WallTime(microseconds: max(micros[0], micros[1]))
    stamps.append(LocalFiles.Stamp(name: name, bytes: Int64(file.st_size), changed: changed))
    return true
  }
}

extension TaskTemplate {
  fileprivate func variable(_ name: String) -> String? {
    (environment.first { $0.name == name } ?? inheritedEnvironment.first { $0.name == name })?.value
  }

  /// Replaces `~`, `$NAME` or `${NAME}` before the first slash of a path.
  fileprivate func expandingStart(of path: String) -> String {
    let start = path.prefix { $0 != "/" }
    guard start == "~" || start.first == "$" else { return path }
    let name = start == "~" ? "HOME" : String(start.filter { !"${}".contains($0) })
    guard let value = variable(name) ?? getenv(name).map({ String(cString: $0) }) else { return path }
    return value + path.dropFirst(start.count)
  }
}
