import Glibc
import ReeveClient
import ReeveConsole
import ReeveJobFile
import ReeveModel

/// Lists current and past jobs. A script has the line `ID.batch`, which includes the usage of its steps.
enum Sacct: SlurmCommand {
  enum Option: String, GetoptOption {
    case accounts = "accounts|A=", allUsers = "allusers|a", array, brief = "brief|b", delimiter = "delimiter="
    case end = "endtime|E=", format = "format|fields|o=", helpFormat = "helpformat|e", jobs = "jobs|j="
    case long = "long|l", name = "name=", noConvert = "noconvert", nodes = "nodelist|N="
    case noHeader = "noheader|n"
    case parsable = "parsable|p", parsable2 = "parsable2|P", partition = "partition|r="
    case start = "starttime|S="
    case states = "state|s=", units = "units=", users = "user|uid|u=", qos = "qos|q="
    case allocations = "allocations|X"
    // These change nothing with one cluster.
    case allClusters = "allclusters|L|local|federation"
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
    var selection = try selection(for: arguments)
    var style = try SlurmStyle(.sacct)
    style.keepsUnits = arguments.has(.noConvert)
    if let text = arguments[.units] {
      style.unit = SlurmStyle.units.first { $0 == text.uppercased().first }
      if style.unit == nil { throw SlurmError("Invalid unit type '\(text)'. Possible options are 'KMGTP'") }
    }
    selection.needsDetails = table.columns.contains(where: \.field.needsDetails)
    let client = try await cluster.client()
    if selection.users.isEmpty, !arguments.has(.allUsers), !arguments.has(.jobs), getuid() != 0 {
      selection.users = [client.connection.user]
    }
    let hasOnlySteps = arguments.has(.jobs) && selection.ids.isEmpty
    let jobs = hasOnlySteps ? [] : try await selection.jobs(in: client)
    if !arguments.has(.noHeader) { table.writeHeader() }
    let wholeIDs = selection.ids.filter { $0.step == nil }
    for job in jobs {
      let namesOnlyScript = wholeIDs.count < selection.ids.count && !wholeIDs.contains(where: job.matches)
      if !namesOnlyScript || arguments.has(.allocations) { table.writeLine { $0.field.text(of: job, style) } }
      guard job.hasStartedScript, !arguments.has(.allocations) else { continue }
      table.writeLine { $0.field.text(ofScriptIn: job, style) }
    }
    return 0
  }

  private static func selection(for arguments: GetoptArguments<Option>) throws -> SlurmSelection {
    var selection = SlurmSelection(includesEnded: true, splitsArrays: arguments.has(.array))
    selection.ids = try SlurmJobID.all(
      in: arguments.entries.filter { $0.option == .jobs && !$0.value.isEmpty }.map(\.value)
    ) {
      SlurmError(verbatim: "sacct: fatal: Bad job/step specified: \($0)")
    }.filter { $0.step == nil || $0.step == "batch" }
    selection.users = arguments.list(.users)
    selection.names = arguments.list(.name)
    selection.partitions = arguments.list(.partition)
    selection.accounts = arguments.list(.accounts)
    selection.ignoresCase = true
    selection.qos = arguments.list(.qos)
    try SlurmCluster.check(names: arguments.list(.clusters))
    selection.nodes = try arguments[.nodes].map { try HostList.expand($0) } ?? []
    selection.states = try SlurmState.all(named: arguments.list(.states))
    if let start = arguments[.start] ?? (arguments.has(.jobs) ? nil : "today") {
      selection.since = try seconds(at: start)
    }
    // With `now`, a job must be listed even if the master's clock is ahead.
    if let end = arguments[.end], end.lowercased() != "now" { selection.until = try seconds(at: end) }
    guard selection.since <= selection.until ?? Int64(time(nil) + 1) else {
      throw SlurmError(
        "Start time (\(arguments[.start] ?? "today")) requested is after end time (\(arguments[.end] ?? "now"))"
      )
    }
    return selection
  }

  /// Reads `YYYY-MM-DD`, `MM/DD[/YY]` or `MMDD[YY]`, with an optional time of day.
  private static func dateSeconds(at text: String) -> Int64? {
    let time = text.dropFirst(text.dropFirst(7).first == "-" ? 8 : 0).drop { !"T -".contains($0) }
    let date = text.dropLast(time.count)
    guard text.allSatisfy({ "0123456789-/.:T ".contains($0) }), !date.contains(":") else { return nil }
    func numbers(_ part: Substring) -> [Int32] { part.split { !$0.isNumber }.map { Int32($0) ?? .max } }
    var day = numbers(date)
    var now = Glibc.time(nil)
    var fields = tm()
    localtime_r(&now, &fields)
    let year = fields.tm_year + 1_900
    switch (day.count, date.count) {
    case (1, 4): day = [year, day[0] / 100, day[0] % 100]
    case (1, 6): day = [day[0] % 100, day[0] / 10_000, day[0] / 100 % 100]
    case (2, _): day.insert(year, at: 0)
    case (3, _): if day[0] <= 12 { day = [day[2], day[0], day[1]] }
    default: return nil
    }
    if day[0] < 100 { day[0] += 2_000 }
    let parts = day + numbers(time) + [0, 0, 0]
    let bounds: [ClosedRange<Int32>] = [1_900...9_998, 1...12, 1...31, 0...23, 0...59, 0...59]
    guard parts.count <= 9, zip(bounds, parts).allSatisfy({ $0.contains($1) }) else { return nil }
    fields.tm_year = parts[0] - 1_900
    fields.tm_mon = parts[1] - 1
    fields.tm_mday = parts[2]
    fields.tm_hour = parts[3]
    fields.tm_min = parts[4]
    fields.tm_sec = parts[5]
    fields.tm_isdst = -1
    return Int64(max(0, mktime(&fields)))
  }

  private static func seconds(at text: String) throws -> Int64 {
    if let seconds = dateSeconds(at: text) { return seconds }
    // For `BeginTime`, a time of day alone could mean tomorrow.
    if let today = try? BeginTime.parse("today " + text, field: "") { return today.microseconds / 1_000_000 }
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
    // With this call, Snakemake looks for `A_I`. Given numbers, it would wait for the tasks of an array forever.
    let isOfSnakemake = fields == ["JobIdRaw", "State"] && arguments.has(.name)
    if isOfSnakemake { fields[0] = "JobID" }
    let delimiter = arguments[.delimiter] ?? "|"
    let last = arguments.has(.parsable2) ? "" : arguments.has(.parsable) ? delimiter : nil
    return try SlurmTable(fields: fields, separators: last.map { (delimiter, $0) }) { name in
      let match = try known.field(abbreviated: name) { $0.name }
      return .init(field: match.field, title: match.name, width: match.field.width)
    }
  }
}
