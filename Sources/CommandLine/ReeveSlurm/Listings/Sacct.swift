import Glibc
import ReeveClient
import ReeveConsole
import ReeveJobFile
import ReeveModel

/// Lists current and past jobs. Steps have no lines, so the line of a job has its usage.
enum Sacct: SlurmCommand {
  enum Option: String, GetoptOption {
    case accounts = "accounts|A=", allUsers = "allusers|a", array, brief = "brief|b", delimiter = "delimiter="
    case end = "endtime|E=", format = "format|fields|o=", helpFormat = "helpformat|e", jobs = "jobs|j="
    case long = "long|l", name = "name=", noConvert = "noconvert", nodes = "nodelist|N="
    case noHeader = "noheader|n"
    case parsable = "parsable|p", parsable2 = "parsable2|P", partition = "partition|r="
    case start = "starttime|S="
    case states = "state|s=", units = "units=", users = "user|uid|u="
    // These change nothing with one cluster and without steps.
    case allocations = "allocations|X", allClusters = "allclusters|L|local|federation"
    case clusters = "clusters|M="
    case expandPatterns = "expand-patterns"
  }

  static let usage = "[OPTIONS]"

  static func run(_ arguments: GetoptArguments<Option>, on cluster: SlurmCluster) async throws -> Int32 {
    guard !arguments.has(.helpFormat) else {
      for (i, name) in JobField.all.flatMap(\.accountingNames).sorted().enumerated() {
        StandardOutput.write(
          (i == 0 ? "" : i % 4 == 0 ? "\n" : " ") + name + repeatElement(" ", count: 19 - name.count)
        )
      }
      StandardOutput.line("")
      return 0
    }
    if let word = arguments.operands.first { throw SlurmError("Unknown arguments: \(word)") }
    let table = try table(for: arguments)
    var (selection, style) = (try selection(for: arguments), try SlurmStyle(.sacct))
    style.keepsUnits = arguments.has(.noConvert)
    if let text = arguments[.units] {
      style.unit = SlurmStyle.units.first { $0 == text.uppercased().first }
      if style.unit == nil { throw SlurmError("Invalid unit type '\(text)'. Possible options are 'KMGTP'") }
    }
    selection.needsDetails = table.columns.contains(where: \.field.needsDetails)
    let client = try await cluster.client()
    try await selection.dropIgnoredFilters(in: client)
    if selection.users.isEmpty, !arguments.has(.allUsers), !arguments.has(.jobs), getuid() != 0 {
      selection.users = [client.connection.user]
    }
    let hasOnlySteps = arguments.has(.jobs) && selection.ids.isEmpty
    let jobs = hasOnlySteps ? [] : try await selection.jobs(in: client)
    if !arguments.has(.noHeader) { table.writeHeader() }
    for job in jobs { table.writeLine { $0.field.text(of: job, style) } }
    return 0
  }

  private static func selection(for arguments: GetoptArguments<Option>) throws -> SlurmSelection {
    var selection = SlurmSelection(includesEnded: true, splitsArrays: arguments.has(.array))
    selection.ids = try SlurmJobID.all(
      in: arguments.entries.filter { $0.option == .jobs && !$0.value.isEmpty }.map(\.value)
    ) {
      SlurmError(verbatim: "sacct: fatal: Bad job/step specified: \($0)")
    }.filter { $0.step == nil || $0.step == "batch" }
    (selection.users, selection.names) = (arguments.list(.users), arguments.list(.name))
    (selection.partitions, selection.accounts) = (arguments.list(.partition), arguments.list(.accounts))
    selection.nodes = try arguments[.nodes].map { try HostList.expand($0) } ?? []
    selection.states = try SlurmState.all(named: arguments.list(.states))
    if let start = arguments[.start] ?? (arguments.has(.jobs) ? nil : "today") {
      selection.since = try seconds(at: start)
    }
    // With `now`, a job must be listed even if the master's clock is ahead.
    if let end = arguments[.end], end.lowercased() != "now" { selection.until = try seconds(at: end) }
    guard selection.since <= selection.until ?? .max else {
      throw SlurmError(
        "Start time (\(arguments[.start] ?? "today")) requested is after end time (\(arguments[.end] ?? ""))"
      )
    }
    return selection
  }

  /// The forms of a time for strptime(3). Missing parts are those of the last midnight.
  private static let timeFormats =
    ["%Y-%m-%d", "%m/%d/%y", "%m/%d", "%m.%d.%y", "%m.%d", "%m%d%y", "%m%d"].flatMap { day in
      ["", "T%T", "T%R", "T%H", "-%T", "-%R", " %T", " %R"].map { day + $0 }
    } + ["%T", "%R", "%I:%M %p", "today", "midnight"]

  private static func seconds(at text: String) throws -> Int64 {
    var now = time(nil)
    for format in timeFormats {
      var fields = tm()
      localtime_r(&now, &fields)
      (fields.tm_hour, fields.tm_min, fields.tm_sec, fields.tm_isdst) = (0, 0, 0, -1)
      if text.withCString({ strptime($0, format, &fields)?.pointee == 0 }) {
        return Int64(max(0, mktime(&fields)))
      }
    }
    let isPast = text.lowercased().hasPrefix("now-")
    let clock = BeginTime.currentTime()
    guard let later = try? BeginTime.parse(isPast ? "now+" + text.dropFirst(4) : text, field: "", now: clock)
    else {
      throw SlurmError(verbatim: "Invalid time specification (pos=0): \(text)")
    }
    return max(0, isPast ? 2 * clock.microseconds - later.microseconds : later.microseconds) / 1_000_000
  }

  private static func table(for arguments: GetoptArguments<Option>) throws -> SlurmTable<JobField> {
    let known = JobField.all.flatMap { field in field.accountingNames.map { (name: $0, field: field) } }
    var fields = (arguments.has(.brief) ? ["JobID State ExitCode"] : []) + arguments.list(.format)
    if arguments.has(.long) || fields.hasField("all") { fields = known.map(\.name) }
    if fields.isEmpty {
      let format = try ProcessEnvironment.value(of: "SACCT_FORMAT")
      fields = [
        format?.replacing(",", with: " ") ?? "JobID JobName Partition Account AllocCPUS State ExitCode"
      ]
    }
    let delimiter = arguments[.delimiter] ?? "|"
    let last = arguments.has(.parsable2) ? "" : arguments.has(.parsable) ? delimiter : nil
    return try SlurmTable(fields: fields, separators: last.map { (delimiter, $0) }) { name in
      let matches = known.filter { $0.name.lowercased().hasPrefix(name.lowercased()) }
      guard let match = matches.min(by: { $0.name.count < $1.name.count }) else {
        throw SlurmError("Invalid field requested: \"\(name)\"")
      }
      return .init(field: match.field, title: match.name, width: match.field.width)
    }
  }
}
