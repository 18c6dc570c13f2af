import ReeveAPI
import ReeveClient
import ReeveConsole
import ReeveJobFile

/// Lists the jobs that wait or run, and on request those that have ended lately.
enum Squeue: SlurmCommand {
  enum Option: String, GetoptOption {
    case account = "account|A=", array = "array|r", format = "format|o=", longFormat = "Format|O="
    case iterate = "iterate|i=", jobs = "jobs|j?", long = "long|l", me, name = "name|n="
    case noConvert = "noconvert"
    case nodes = "nodelist|nodes|w=", noHeader = "noheader|h", partition = "partitions|p="
    case sort = "sort|S=", start, states = "states|t=", users = "users|u="
    case qos = "qos|q=", reservation = "reservation|R="
    // Reeve has one cluster, and hides no partitions.
    case all = "all|a|hide|local|federation|only-job-state", clusters = "clusters|M="
  }

  static let usage = "[OPTIONS]"
  static let optionsByVariable: KeyValuePairs<String, Option> = [
    "SQUEUE_ACCOUNT": .account, "SQUEUE_ARRAY": .array, "SQUEUE_NAMES": .name, "SQUEUE_PARTITION": .partition,
    "SQUEUE_QOS": .qos, "SQUEUE_SORT": .sort, "SQUEUE_STATES": .states, "SQUEUE_USERS": .users,
  ]
  static let unknownJob = SlurmError(verbatim: "slurm_load_jobs error: Invalid job id specified")

  static func run(_ arguments: GetoptArguments<Option>, on cluster: SlurmCluster) async throws -> Int32 {
    let table = try table(for: arguments)
    var selection = try selection(for: arguments)
    let interval = arguments[.iterate].map { UInt32($0) ?? 0 }
    guard interval != 0 else {
      throw SlurmError("invalid --iterate=\(arguments[.iterate] ?? ""): use seconds")
    }
    selection.needsDetails = table.columns.contains(where: \.field.needsDetails)
    selection.needsHosts = table.columns.contains { $0.title == "EXEC_HOST" }
    if table.columns.contains(where: \.field.needsForecast) {
      selection.forecastWait = ClusterClient.briefWait
    }
    // Here the user asks for the forecast itself.
    if arguments.has(.start) { selection.forecastWait = ClusterClient.fullWait }
    let client = try await cluster.client()
    if arguments.has(.me) { try selection.limit(toCaller: client.connection.user) }
    while true {
      var style = try SlurmStyle(.squeue)
      style.keepsUnits = arguments.has(.noConvert)
      var jobs = try await selection.jobs(in: client)
      if jobs.isEmpty, selection.ids.count == 1 {
        var known = SlurmSelection(ids: SlurmJobID(String(selection.ids[0].number)).map { [$0] } ?? [])
        known.includeRecent()
        if try await known.jobs(in: client).isEmpty { throw unknownJob }
      }
      jobs = try jobs.sorted(byLetters: arguments[.sort] ?? (arguments.has(.start) ? "S" : "P,t,-p")) {
        letter in
        let field = try JobField(named: letter == "i" ? "F" : letter)
        var exact = style
        exact.unit = "K"
        return { [exact] in field.text(of: $0, exact) }
      }
      if !arguments.has(.noHeader) {
        if arguments.has(.long) || interval != nil { StandardOutput.line(style.dateLine) }
        table.writeHeader()
      }
      for job in jobs { table.writeLine { $0.field.text(of: job, style) } }
      guard let interval else { return 0 }
      try StandardOutput.writeNow("\n")
      try await Task.sleep(for: .seconds(interval))
    }
  }

  private static func selection(for arguments: GetoptArguments<Option>) throws -> SlurmSelection {
    // The list after `--jobs` is optional, so it can be an operand.
    if let word = arguments.operands.first, !arguments.has(.jobs) {
      throw SlurmError("Unrecognized option: \(word)")
    }
    var selection = SlurmSelection()
    let lists = arguments.entries.filter { $0.option == .jobs }.map(\.value) + arguments.operands
    selection.ids = try SlurmJobID.all(in: lists.filter { !$0.isEmpty }) {
      SlurmError("Invalid job id: \($0)")
    }
    selection.users = arguments.list(.users)
    selection.names = arguments.list(.name)
    selection.partitions = arguments.list(.partition)
    selection.accounts = arguments.list(.account)
    selection.qos = arguments.list(.qos)
    selection.needsReservation = !arguments.list(.reservation).isEmpty
    try SlurmCluster.check(names: arguments.list(.clusters))
    selection.nodes = try arguments[.nodes].map { try HostList.expand($0) } ?? []
    selection.states = try SlurmState.all(named: arguments.list(.states))
    if arguments.has(.start), selection.states.isEmpty { selection.states = [.pending] }
    if selection.states.contains(where: \.hasEnded) { selection.includeRecent() }
    selection.splitsArrays = arguments.has(.array)
    return selection
  }

  private static func table(for arguments: GetoptArguments<Option>) throws -> SlurmTable<JobField> {
    func column(_ name: String) throws -> SlurmTable<JobField>.Column {
      let field = try JobField(named: name)
      // A duration without its end would be another duration.
      return .init(
        field: field,
        title: field.queueNames[0],
        cutMark: field.queueNames[0].hasPrefix("TIME") ? nil : ""
      )
    }
    if let format = arguments[.format] { return try SlurmTable(letters: format, column: column) }
    if let format = arguments[.longFormat] { return try SlurmTable(names: format, column: column) }
    let rest =
      arguments.has(.start) ? "%.2t %.19S %.6D %20Y" : arguments.has(.long) ? "%.8T %.10M %.9l %.6D" : nil
    if rest == nil, let format = try ProcessEnvironment.value(of: "SQUEUE_FORMAT") {
      return try SlurmTable(letters: format, column: column)
    }
    return try SlurmTable(letters: "%.18i %.9P %.8j %.8u \(rest ?? "%.2t %.10M %.6D") %R", column: column)
  }
}
