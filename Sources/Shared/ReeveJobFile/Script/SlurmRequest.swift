package import ReeveModel

/// The job that Slurm's options describe. If an option is repeated, the last value counts.
package struct SlurmRequest: Sendable {
  /// The last use of each option, in their order.
  private var arguments: [SlurmArgument] = []
  package var allocation = SlurmAllocation()
  package var disk: Int64?
  /// `nil`: no limit.
  package var time: TimeSpan?
  package var priority: Int32?
  package var onNodeLoss: NodeLossChoice?
  package private(set) var begin: WallTime?
  private var requestedWarning: TimeWarning?
  package private(set) var exports = SlurmExports(exportsAll: true, names: [])
  package private(set) var input: SlurmFileName?
  package private(set) var output: SlurmFileName?
  /// `nil`: standard error goes to the same file as standard output.
  package private(set) var error: SlurmFileName?
  package private(set) var appendsOutput = false
  /// The indices as they are written.
  package private(set) var array: String?
  package private(set) var dependencies = SlurmDependencies()
  /// The events of all uses of `--mail-type`, which add up.
  package private(set) var mailEvents: [MessageEvent] = []
  /// Notices about options without a visible effect. `sbatch` leaves them out, because clients read its messages.
  package var notices: [String] = []
  /// Notices about options that change what the job does or where it runs, and act otherwise than in Slurm.
  package var warnings: [String] = []

  package init() {}

  package subscript(option: SlurmOption) -> SlurmArgument? { arguments.last { $0.option == option } }

  package mutating func read(_ argument: SlurmArgument) throws(Refusal) {
    let option = argument.option
    if argument.value.isEmpty, option.isResetByEmptyValue { return try reset(option) }
    if let hint = option.replacement { throw argument.refusal("not supported", hint: hint) }
    if let reason = option.reasonToIgnore {
      let notice = argument.notice("is ignored: \(reason)")
      return argument.changesMeaningIfIgnored ? warnings.append(notice) : notices.append(notice)
    }
    arguments = arguments.filter { $0.option != option || option == .mailType } + [argument]
    switch option {
    case .tmp: disk = try argument.memory()
    case .time: time = try argument.time()
    case .begin: begin = try argument.begin()
    case .array: array = try argument.array()
    case .dependency: dependencies = try argument.dependencies()
    case .export: exports = try argument.exports()
    case .requeue: onNodeLoss = .requeue
    case .noRequeue: onNodeLoss = .fail
    case .signal: requestedWarning = try argument.warning()
    case .nice: priority = try argument.priorityOfNice()
    case .input: input = try SlurmFileName(argument.value, of: argument)
    case .output: output = try SlurmFileName(argument.value, of: argument)
    case .error: error = try SlurmFileName(argument.value, of: argument)
    case .openMode: appendsOutput = try argument.isAppending()
    case .mailType: try readMailTypes(argument)
    case .mailUser: break
    case .switches where argument.value != "1":
      warnings.append(argument.notice("is ignored unless it is 1: Reeve uses as few racks as possible"))
    case .exclusive where !["", "exclusive"].contains(argument.value):
      warnings.append(argument.notice("\(argument.value.quoted) takes a whole node for this job alone"))
      try allocation.read(argument)
    default: try allocation.read(argument)
    }
  }

  /// The types without events are valid in Slurm, but have no counterpart.
  private static let mailTypes: [String: [MessageEvent]] = [
    "BEGIN": [.started], "END": [.ended], "FAIL": [.failed], "ALL": MessageEvent.ofJobs, "NONE": [],
    "INVALID_DEPEND": [], "REQUEUE": [], "STAGE_OUT": [], "ARRAY_TASKS": [], "TIME_LIMIT": [],
    "TIME_LIMIT_90": [], "TIME_LIMIT_80": [], "TIME_LIMIT_50": [],
  ]

  private mutating func readMailTypes(_ argument: SlurmArgument) throws(Refusal) {
    for type in argument.value.uppercased().split(separator: ",").map({ String($0) }) {
      guard let events = Self.mailTypes[type] else {
        throw argument.refusal("invalid type \(type.quoted)", hint: "use BEGIN, END, FAIL, ALL or NONE")
      }
      mailEvents = type == "NONE" ? [] : MessageEvent.ofJobs.filter((mailEvents + events).contains)
      guard events.isEmpty, type != "NONE" else { continue }
      warnings.append(
        argument.notice("\(type) is ignored: Reeve sends mail only for BEGIN, END and FAIL of a job")
      )
    }
  }

  /// Forgets an option, and all values that don't come from options.
  package mutating func reset(_ option: SlurmOption) throws(Refusal) {
    var request = SlurmRequest()
    for argument in arguments where argument.option != option { try request.read(argument) }
    request.notices = notices
    request.warnings = warnings
    self = request
  }

  /// The signal before the time limit. Slurm accepts any lead time, so one that doesn't fit is replaced.
  package var warning: TimeWarning? {
    guard var warning = requestedWarning, let time else { return nil }
    warning.before = max(warning.before, .seconds(1))
    if warning.before >= time { warning.before = TimeSpan(microseconds: time.microseconds / 2) }
    return warning
  }

  /// `nil`: the signal comes as requested.
  package var warningNotice: String? {
    guard warning != requestedWarning else { return nil }
    let change = warning.map { "is sent \(Quantity.text($0.before)) before the time limit" }
    return self[.signal]?.notice(change ?? "is ignored without --time")
  }

  /// The signal of the warning, if it is for the steps of the script. `nil`: it is for the shell.
  package var stepSignal: String? { warning?.isForCommand == true ? nil : warning?.signalName }
}

/// The value of `--export`: the variables that a script gets from its submitter, and its own.
package struct SlurmExports: Hashable, Sendable {
  package var exportsAll: Bool
  /// Entries of the form `NAME` or `NAME=VALUE`.
  package var names: [String]
}

extension SlurmArgument {
  fileprivate func isAppending() throws(Refusal) -> Bool {
    switch value {
    case "append", "a": true
    case "truncate", "t": false
    default: throw refusal("invalid mode \(value.quoted)", hint: "use append or truncate")
    }
  }

  fileprivate func priorityOfNice() throws(Refusal) -> Int32 {
    // Slurm uses 100 if there is no value.
    let text = value.isEmpty ? "100" : value
    guard let nice = Int32(text), Limits.priority.contains(nice) else {
      throw refusal(
        "\(text.quoted) is out of range",
        hint: "use \(Limits.priority.lowerBound) to \(Limits.priority.upperBound)"
      )
    }
    return -nice
  }

  /// Reads `[{R|B}:]SIGNAL[@SECONDS]`.
  fileprivate func warning() throws(Refusal) -> TimeWarning {
    let signal = value.hasPrefix("R:") ? value.dropFirst(2) : value[...]
    // Slurm sends the signal a minute before the time limit if there is no time.
    let warning = signal.contains("@") ? "\(signal)s" : "\(signal)@60s"
    do throws(Refusal) { return try TimeWarning.parse(warning, field: "") } catch {
      let signalList = TimeWarning.signals.map(\.name).joined(separator: ", ")
      throw refusal(
        "invalid signal \(value.quoted)",
        hint: "use a form such as USR1@60; signals: \(signalList)"
      )
    }
  }

  fileprivate func exports() throws(Refusal) -> SlurmExports {
    var exports = SlurmExports(exportsAll: false, names: [])
    for part in unquotedItems {
      switch part.uppercased() {
      case "ALL": exports.exportsAll = true
      case "NONE", "NIL": break
      default:
        guard part.first != "=" else {
          throw refusal("\(part.quoted) has no name", hint: "use NAME=VALUE")
        }
        exports.names.append(part)
      }
    }
    return exports
  }

  /// Splits the value at commas. Quotes around the value of a variable protect its commas, and are removed.
  private var unquotedItems: [String] {
    var items = [String]()
    var rest = value[...]
    while !rest.isEmpty {
      var item = String(rest.prefix { $0 != "=" && $0 != "," })
      rest = rest.dropFirst(item.count)
      if rest.first == "=" { item.append(rest.removeFirst()) }
      while let quote = rest.first, "'\"".contains(quote), let end = rest.dropFirst().firstIndex(of: quote) {
        item += rest[..<end].dropFirst()
        rest = rest[end...].dropFirst()
      }
      items.append(item + rest.prefix { $0 != "," })
      rest = rest.drop { $0 != "," }.dropFirst()
    }
    return items.filter { !$0.isEmpty }
  }
}
