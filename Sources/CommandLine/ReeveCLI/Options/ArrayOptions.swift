import ArgumentParser
import Glibc
import ReeveJobFile
import ReeveModel

/// Options that turn a command into an array of tasks.
struct ArrayOptions: ParsableArguments {
  @Option(
    name: [.customShort("a"), .long],
    help: ArgumentHelp(
      "Run one task for each index, such as 0-999",
      discussion: """
        %{index} in the command is the index. Other forms: 1,3,10-20 for a list, 1-100:7 for a step, and \
        0-999%50 to run at most 50 at a time.
        """,
      valueName: "indices"
    )
  )
  var array: String?

  @Option(
    help: ArgumentHelp(
      "Run one task for each line of a file",
      discussion: "%{value} in the command is the line. Use - for standard input.",
      valueName: "file"
    )
  )
  var eachLine: String?

  @Option(
    help: ArgumentHelp(
      "Run one task for each element of a JSON list",
      discussion: "%{value} in the command is the element. Use - for standard input.",
      valueName: "file"
    )
  )
  var fromJson: String?

  @Option(
    help: ArgumentHelp("Stop the job after this many failed tasks (default: never)", valueName: "n")
  )
  var maxFailures: UInt32?

  /// The given options that only apply to a command on the command line.
  var givenOptions: [String] {
    let givenOptions: [(String, Bool)] = [
      ("--array", array != nil), ("--each-line", eachLine != nil), ("--from-json", fromJson != nil),
    ]
    return givenOptions.filter(\.1).map(\.0)
  }

  /// Turns the job's only entry into an array if an option asks for it.
  func apply(to job: inout JobSpec) throws {
    if let maxFailures {
      guard maxFailures > 0 else {
        throw UsageError.outOfRange("--max-failures", 0, use: "1 or more")
      }
      job.failuresMax = maxFailures
    }
    if eachLine != nil, fromJson != nil { throw UsageError.conflict("--each-line", "--from-json") }
    let values = try self.values()
    guard array != nil || values != nil else { return }
    var newArray = TaskArray(entry: 0, runs: [])
    if let array { (newArray.runs, newArray.parallel) = try TaskArray.parse(array, field: "--array") }
    if let values {
      guard !values.isEmpty else {
        throw UsageError(
          "\((eachLine ?? fromJson ?? "").quoted) has no values",
          hint: "an array needs at least one value"
        )
      }
      if newArray.runs.isEmpty { newArray.runs = [TaskArray.IndexRun(first: 0, count: UInt32(values.count))] }
      guard newArray.count == values.count else {
        throw UsageError(
          "--array \(array ?? "") has \(newArray.count) indices for \(values.count) values",
          hint: "give one value for each index, or leave out --array"
        )
      }
      newArray.values = values
    }
    job.arrays = [newArray]
  }

  static let filesHint =
    "for a task per file, use `ls FILES | reeve submit --each-line - -- COMMAND %{value}`"

  private func values() throws -> PackedStrings? {
    var fileStatus = stat()
    if let eachLine, eachLine != "-", stat(eachLine, &fileStatus) == 0, fileStatus.st_mode & S_IFMT == S_IFDIR
    {
      throw UsageError(
        "--each-line takes a file, but \(eachLine.quoted) is a directory",
        hint: Self.filesHint
      )
    }
    if let eachLine { return try PackedStrings(lines: try readFile(eachLine), of: eachLine) }
    return try fromJson.map { try readJSONList(try readFile($0), field: "--from-json") }
  }
}

extension PackedStrings {
  /// Splits a text into lines. The last line may lack its newline.
  fileprivate init(lines bytes: [UInt8], of file: String) throws(UsageError) {
    self.init()
    let end = bytes.last == UInt8(ascii: "\n") || bytes.isEmpty ? 1 : 0
    let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).dropLast(end)
    for (i, rawLine) in lines.enumerated() {
      let line = rawLine.last == UInt8(ascii: "\r") ? rawLine.dropLast() : rawLine
      guard let text = String(validating: line, as: UTF8.self) else {
        throw UsageError(
          "line \(i + 1) of \(file.quoted), \(ForeignText(line).quoted), isn't UTF-8",
          hint: "rename the files that it lists, or convert it with `iconv -f latin1 -t utf-8`"
        )
      }
      append(text)
    }
  }
}
