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
      "Run one task for each combination, such as lr=0.1,0.01",
      discussion: "Repeat it for each parameter. %{value.lr} in the command is the task's value.",
      valueName: "name=values"
    )
  )
  var grid: [String] = []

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
      discussion:
        "%{value} in the command is the element, and %{value.NAME} a field. Use - for standard input.",
      valueName: "file"
    )
  )
  var fromJson: String?

  @Option(
    help: ArgumentHelp(
      "Run one task for each row of a CSV file with a header",
      discussion: "%{value.NAME} in the command is the cell of a column. Use - for standard input.",
      valueName: "file"
    )
  )
  var fromCsv: String?

  @Option(
    help: ArgumentHelp("Stop the job after this many failed tasks (default: never)", valueName: "n")
  )
  var maxFailures: UInt32?

  /// The given options that only apply to a command on the command line.
  var givenOptions: [String] { (array == nil ? [] : ["--array"]) + valueOptions }

  /// The given options that are a source of values.
  var valueOptions: [String] {
    let givenOptions: [(String, Bool)] = [
      ("--grid", !grid.isEmpty), ("--each-line", eachLine != nil), ("--from-json", fromJson != nil),
      ("--from-csv", fromCsv != nil),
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
    if valueOptions.count > 1 { throw UsageError.conflict(valueOptions[0], valueOptions[1]) }
    guard !givenOptions.isEmpty else { return }
    var newArray = TaskArray(entry: 0, runs: [], values: try values() ?? PackedStrings())
    if !grid.isEmpty { newArray.grid = try Grid(grid.map { try Grid.Axis(parsing: $0) }, field: "--grid") }
    if let array { (newArray.runs, newArray.parallel) = try TaskArray.parse(array, field: "--array") }
    if !valueOptions.isEmpty {
      let count = newArray.valueCount
      guard count > 0 else {
        throw UsageError(
          "\((eachLine ?? fromJson ?? fromCsv ?? "").quoted) has no values",
          hint: "an array needs at least one value"
        )
      }
      if newArray.runs.isEmpty { newArray.runs = [TaskArray.IndexRun(first: 0, count: UInt32(count))] }
      guard newArray.count == count else {
        throw UsageError(
          "--array \(array ?? "") has \(newArray.count) indices for \(count) values",
          hint: "give one value for each index, or leave out --array"
        )
      }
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
    if let fromCsv { return try readCSVList(try readFile(fromCsv), field: "--from-csv") }
    return try fromJson.map { try readJSONList(try readFile($0), field: "--from-json") }
  }
}

extension Grid.Axis {
  /// Parses `lr=0.1,0.01`. Only commas have a meaning in the values.
  fileprivate init(parsing text: String) throws(UsageError) {
    let name = text.utf8.prefix { $0 != UInt8(ascii: "=") }
    let values = text.utf8.dropFirst(name.count + 1).split(
      separator: UInt8(ascii: ","),
      omittingEmptySubsequences: false
    )
    if let i = values.firstIndex(where: \.isEmpty) {
      throw UsageError(
        "--grid \(text.quoted) has \(values.count == 1 ? "no values" : "an empty value at position \(i + 1)")",
        hint: "write NAME=VALUE,VALUE, such as lr=0.1,0.01"
      )
    }
    let texts = values.map { String(decoding: $0, as: UTF8.self) }
    if let value = texts.dropLast().first(where: Self.isUnclosed) {
      throw UsageError(
        "--grid \(text.quoted) has a comma within brackets or quotes, after \(value.quoted)",
        hint:
          "write only the values, as in lr=0.1,0.01; for values with commas, use the key \"grid\" of a job file"
      )
    }
    self.init(String(decoding: name, as: UTF8.self), PackedStrings(texts))
  }

  private static func isUnclosed(_ value: String) -> Bool {
    if let quote = value.first, "\"'".contains(quote), !value.dropFirst().contains(quote) { return true }
    return value.count { "([{".contains($0) } > value.count { ")]}".contains($0) }
  }
}

extension PackedStrings {
  /// Splits a text into lines, without a byte order mark and without empty lines at the end.
  fileprivate init(lines bytes: [UInt8], of file: String) throws(UsageError) {
    self.init()
    var rest = bytes.trimmingPrefix("\u{feff}".utf8)
    while let last = rest.last, "\r\n".utf8.contains(last) { rest.removeLast() }
    let lines =
      rest.isEmpty ? [] : rest.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    for (i, rawLine) in lines.enumerated() {
      let line = rawLine.last == UInt8(ascii: "\r") ? rawLine.dropLast() : rawLine
      guard !line.isEmpty else {
        throw UsageError(
          "line \(i + 1) of \(file.quoted) is empty",
          hint: "remove empty lines with `grep .`, or pass empty values with --from-json"
        )
      }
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
