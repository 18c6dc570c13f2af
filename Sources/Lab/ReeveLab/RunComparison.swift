import ReeveJobFile
import ReeveModel
import ReeveOutput
import ReeveSimulation

/// The runs of one workload, as a table, JSON or CSV.
struct RunComparison {
  let name: String
  /// `nil`: the workload is no job log.
  let log: LogWorkload?
  var runs: [ComparedRun] = []

  /// A title, and a table with one column per run.
  var tableLines: [String] {
    var rows = [["policy"] + runs.map(\.policy), ["racks"] + runs.map { "\($0.racks)" }]
    for (name, _) in runs.first?.result.figures ?? [] {
      let step = name.hasSuffix("_s") ? 100.0 : 1
      rows.append(
        [name]
          + runs.map { JSON.decimal(thousandths: Int64(($0.result[name] * 1_000 / step).rounded() * step)) }
      )
    }
    let widths = rows[0].indices.map { column in rows.map { $0[column].count }.max() ?? 0 }
    let lines = rows.map { row in
      row.indices.map { column in
        let padding = String(repeating: " ", count: widths[column] - row[column].count)
        return column == 0 ? row[column] + padding : padding + row[column]
      }.joined(separator: "  ")
    }
    return [title] + lines
  }

  private var title: String {
    guard let log else { return name }
    let omitted = log.trace.lines - log.trace.jobs.count
    return "\(name): \(Amounts.count(log.trace.jobs.count, "job")) on \(Amounts.count(log.cores, "core"))"
      + (omitted > 0 ? "; \(Amounts.count(omitted)) left out" : "")
  }

  var jsonLines: [String] {
    runs.map { run in
      let setting = [
        Field("workload", .text(name)), Field("policy", .text(run.policy)),
        Field("racks", .integer(run.racks)),
      ]
      let figures = run.result.figures.map { name, value in
        Field(name, Int64(exactly: value).map { Value.integer($0) } ?? .millionths(rounding: value))
      }
      return JSON.line(.object(setting + logFields + figures))
    }
  }

  private var logFields: [Field] {
    guard let log else { return [] }
    let dropped = JobTrace.Omission.allCases.map { Field($0.rawValue, .integer(log.trace.dropped[$0] ?? 0)) }
    return [
      Field("computer", .word(log.trace.computer ?? "")), Field("cores", .integer(log.cores)),
      Field("jobs", .integer(log.trace.jobs.count)), Field("dropped", .object(dropped)),
      Field("lower_bound_s", .millionths(rounding: log.trace.lowerBound(cores: log.cores))),
    ]
  }

  /// The start of each job of the log in the first run, in whole seconds.
  var startsCSV: String {
    var text = "job,submit,start,run,procs,estimate\n"
    for (job, wait) in zip(log?.trace.jobs ?? [], runs.first?.result.waits ?? []) {
      let times = [job.submit.seconds, job.submit.seconds + wait, job.run.seconds, job.limit.seconds].map {
        Int64($0.rounded())
      }
      text += "\(job.number),\(times[0]),\(times[1]),\(times[2]),\(job.cores),\(times[3])\n"
    }
    return text
  }
}
