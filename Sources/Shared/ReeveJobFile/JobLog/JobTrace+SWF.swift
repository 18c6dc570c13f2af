package import ReeveModel

extension JobTrace {
  /// Reads the Standard Workload Format (SWF) of the Parallel Workloads Archive.
  ///
  /// Each line describes a job in 18 columns, where -1 means unknown. Lines that begin with `;` belong to the
  /// header.
  ///
  /// A job has the cores that it requested, otherwise those that it was allocated. A run time of 0 counts as
  /// 1 s.
  /// - Parameters:
  ///   - bytes: the unpacked file.
  ///   - linesMax: the most jobs to read, including omitted ones.
  /// - Throws: `.syntax` with the line and the column.
  package init(swf bytes: [UInt8], linesMax: Int = .max) throws(Refusal) {
    var number = 0
    for line in bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
      number += 1
      let words = line.split {
        $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") || $0 == UInt8(ascii: "\r")
      }
      guard let first = words.first else { continue }
      if first.first == UInt8(ascii: ";") {
        readHeader(String(decoding: line, as: UTF8.self))
        continue
      }
      guard lines < linesMax else { break }
      lines += 1
      try read(SWFLine(words, number: number))
    }
  }

  private mutating func readHeader(_ line: String) {
    let parts = line.drop { $0 == ";" || $0 == " " || $0 == "\t" }.split(separator: ":", maxSplits: 1)
    guard parts.count == 2 else { return }
    let words = parts[1].split { $0 == " " || $0 == "\t" || $0 == "\r" }
    let integer = words.first.flatMap { Int($0.prefix { $0.isNumber }) }.flatMap { $0 > 0 ? $0 : nil }
    switch parts[0] {
    case "Computer" where computer == nil: computer = words.joined(separator: " ")
    case "MaxProcs": cores = integer ?? cores
    // Some logs count only the nodes, because each node has one processor.
    case "MaxNodes": cores = cores ?? integer
    default: break
    }
  }

  private mutating func read(_ line: SWFLine) throws(Refusal) {
    let run = try line.time(.runTime)
    let requested = try line.wholeNumber(.requestedCores)
    let allocated = try line.wholeNumber(.allocatedCores)
    let cores = requested > 0 ? requested : allocated
    let limit = try line.time(.requestedTime)
    if run < .zero {
      dropped[.noRunTime, default: 0] += 1
    } else if cores <= 0 {
      dropped[.noCores, default: 0] += 1
    } else if try line.wholeNumber(.status) == SWFLine.cancelled, run == .zero {
      dropped[.neverStarted, default: 0] += 1
    } else {
      jobs.append(
        LoggedJob(
          number: try line.wholeNumber(.job),
          submit: try line.time(.submit),
          run: max(run, .seconds(1)),
          cores: cores,
          memoryPerCore: Int64(max(0, try line.wholeNumber(.requestedMemory))) << 10,
          limit: limit > .zero ? limit : nil,
          user: UserNumber(UInt32(max(0, try line.wholeNumber(.user))))
        )
      )
    }
  }
}

/// The line of a job.
private struct SWFLine {
  /// The columns that are read, with their numbers in the format.
  enum Column: Int {
    case job = 1
    case submit = 2
    case runTime = 4
    case allocatedCores = 5
    case requestedCores = 8
    case requestedTime = 9
    case requestedMemory = 10
    case status = 11
    case user = 12

    var words: String {
      switch self {
      case .job: "job number"
      case .submit: "submit time"
      case .runTime: "run time"
      case .allocatedCores: "allocated processors"
      case .requestedCores: "requested processors"
      case .requestedTime: "requested time"
      case .requestedMemory: "requested memory"
      case .status: "status"
      case .user: "user"
      }
    }
  }

  static let cancelled = 5
  private static let columnCount = 18
  /// The largest number in a column. As a time, this is about 30 years, so that sums can't overflow.
  private static let columnValueMax = 1e9

  private let words: [ArraySlice<UInt8>]
  private let number: Int

  init(_ words: [ArraySlice<UInt8>], number: Int) throws(Refusal) {
    guard words.count == Self.columnCount else {
      throw Refusal(
        .syntax,
        "line \(number): found \(words.count) columns, but the Standard Workload Format has "
          + "\(Self.columnCount)"
      )
    }
    self.words = words
    self.number = number
  }

  /// Reads a number. Some logs write whole numbers with a fraction.
  private func value(_ column: Column) throws(Refusal) -> Double {
    let text = String(decoding: words[column.rawValue - 1], as: UTF8.self)
    guard let value = Double(text), abs(value) <= Self.columnValueMax else {
      throw Refusal(
        .syntax,
        field: column.words,
        "line \(number), column \(column.rawValue): invalid number \(text.quoted)",
        hint: "use a number up to one billion, or -1 for unknown"
      )
    }
    return value
  }

  func wholeNumber(_ column: Column) throws(Refusal) -> Int { Int(try value(column)) }

  func time(_ column: Column) throws(Refusal) -> TimeSpan {
    TimeSpan(microseconds: Int64((try value(column) * 1e6).rounded()))
  }
}
