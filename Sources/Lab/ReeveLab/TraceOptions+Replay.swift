import Glibc
import ReeveCLI
import ReeveJobFile
import ReeveModel
import ReeveOutput
import ReeveSimulation

extension TraceOptions {
  func replay(nodes: Int?, racks: Int?) throws -> Int32 {
    for log in logs { try replay(log, nodes: nodes, racks: racks) }
    return ExitStatus.done
  }

  private func replay(_ log: String, nodes: Int?, racks: Int?) throws {
    let clock = ContinuousClock()
    let begin = clock.now
    var trace = try read(log)
    guard let cores = cores ?? trace.cores else {
      throw Refusal(
        .invalid,
        field: "cores",
        "the header of \(log.quoted) has no number of processors",
        hint: "give it, such as --cores 128"
      )
    }
    let rooms = try nodes.map { try self.rooms($0, cores: cores, racks: racks ?? 1) }
    trace.fit(cores: cores, nodes: rooms)
    guard !trace.jobs.isEmpty else {
      throw Refusal(
        .invalid,
        "no job of \(log.quoted) fits on \(Amounts.count(cores, "CPU"))",
        hint: "use a larger --cores"
      )
    }
    let replay = TraceReplay(
      trace,
      cores: cores,
      policy: try PolicySetting(word: policy, criteria: criteria, backfills: backfill),
      backfillMode: backfillMode,
      nodes: rooms
    )
    let starts = replay.starts()
    if let file = self.starts { try write(starts, of: trace, to: file) }
    let report = TraceReport(
      log: log,
      trace: trace,
      cores: cores,
      name: name,
      figures: TraceFigures(of: trace, starts: starts, cores: cores),
      took: (clock.now - begin) / .seconds(1)
    )
    output.report(report.fields, line: report.text)
  }

  private func rooms(_ nodes: Int, cores: Int, racks: Int) throws -> NodeRooms {
    guard cores.isMultiple(of: nodes) else {
      throw Refusal(
        .invalid,
        field: "nodes",
        "\(cores) CPUs can't be spread evenly over \(nodes) nodes",
        hint: "use a number of nodes that divides the CPUs"
      )
    }
    let node = Resources(cpuMillis: Int64(cores / nodes) * 1_000, memory: memory ?? 0)
    return NodeRooms(nodes, of: node, racks: racks)
  }

  private var backfillMode: BackfillMode { backfill ? .backfill : firstFit ? .always : .never }

  /// The name of the policy in the literature.
  private var name: String {
    let isPlain = policy == QueueOrder.fcfs.word
    return backfill
      ? (isPlain ? "easy" : "\(policy)-easy") : firstFit ? (isPlain ? "ff" : "\(policy)-ff") : policy
  }

  private func write(_ starts: [TimeSpan], of trace: JobTrace, to file: String) throws {
    var text = "job,submit,start,run,procs,estimate\n"
    for (job, start) in zip(trace.jobs, starts) {
      let times = [job.submit, start, job.run, job.limit].map(\.wholeSeconds)
      text += "\(job.number),\(times[0]),\(times[1]),\(times[2]),\(job.cores),\(times[3])\n"
    }
    guard let stream = fopen(file, "we") else {
      throw UsageError("can't write \(file.quoted): \(String(cString: strerror(errno)))")
    }
    let isWritten = fputs(text, stream) >= 0
    guard fclose(stream) == 0, isWritten else {
      throw UsageError("can't write \(file.quoted): \(String(cString: strerror(errno)))")
    }
  }
}

extension TimeSpan {
  fileprivate var wholeSeconds: Int64 { Int64(seconds.rounded()) }
}

/// The results of a replayed log, as text and as fields.
private struct TraceReport {
  var log: String
  var trace: JobTrace
  var cores: Int
  var name: String
  var figures: TraceFigures
  var took: Double

  /// The fields have the same names as in the reference schedules.
  var fields: [Field] {
    let span = trace.lastSubmit - trace.firstSubmit
    let load = span > 0 ? Value.ratio(trace.work / (Double(cores) * span), decimals: 4) : .null
    return [
      Field("file", .text(log)), Field("kind", .text("trace")),
      Field("computer", .text(trace.computer ?? "?")),
      Field("lines", .integer(trace.lines)), Field("jobs", .integer(trace.jobs.count)),
      Field("dropped", .object(dropped.map { Field($0.rawValue, .integer(trace.dropped[$0] ?? 0)) })),
      Field("cores", .integer(cores)), Field("work_core_s", .seconds(trace.work)),
      Field("longest_job_s", .seconds(trace.jobs.map(\.run.seconds).max() ?? 0)),
      Field("widest_job", .integer(trace.jobs.map(\.cores).max() ?? 0)),
      Field("arrival_span_s", .seconds(span)),
      Field("offered_load", load), Field("with_estimates", .integer(trace.jobs.count { $0.limit != $0.run })),
      Field("estimates", .text("requested")),
      Field("lower_bound_s", .seconds(trace.lowerBound(cores: cores))),
      Field("policies", .object([Field(name, .object(policyFields))])),
    ]
  }

  private var dropped: [JobTrace.Omission] {
    JobTrace.Omission.allCases.filter { trace.dropped[$0] ?? 0 > 0 }
  }

  private var policyFields: [Field] {
    [
      Field("mean_wait_s", .seconds(figures.meanWait)), Field("median_wait_s", .seconds(figures.medianWait)),
      Field("p95_wait_s", .seconds(figures.p95Wait)), Field("max_wait_s", .seconds(figures.maxWait)),
      Field("mean_bounded_slowdown", .ratio(figures.meanBoundedSlowdown, decimals: 4)),
      Field("makespan_s", .seconds(figures.makespan)),
      Field("utilization", .ratio(figures.utilization, decimals: 6)),
    ]
  }

  var text: String {
    let values = Dictionary(uniqueKeysWithValues: policyFields.map { ($0.name, JSON.line($0.value)) })
    func value(_ name: String) -> String { values[name] ?? "" }
    let omitted = trace.lines - trace.jobs.count
    return """
      \(log): \(Amounts.count(trace.jobs.count, "job")) on \(Amounts.count(cores, "core")), \(name)\
      \(omitted > 0 ? "; \(Amounts.count(omitted)) left out" : "")
        wait      mean \(value("mean_wait_s")) s, median \(value("median_wait_s")) s, 95 % \(value("p95_wait_s")) s, \
      longest \(value("max_wait_s")) s
        slowdown  mean \(value("mean_bounded_slowdown")), bounded at 10 s
        makespan  \(value("makespan_s")) s (no less than \(JSON.line(.seconds(trace.lowerBound(cores: cores))))), \
      utilization \(value("utilization")), in \(Int(took * 1_000)) ms
      """
  }
}

extension Value {
  fileprivate static func seconds(_ seconds: Double) -> Value {
    .thousandths(Int64((seconds * 1_000).rounded()))
  }

  /// Rounds a ratio to at most six decimals.
  fileprivate static func ratio(_ ratio: Double, decimals: Int) -> Value {
    let unit = (decimals..<6).reduce(1.0) { unit, _ in unit * 10 }
    return .millionths(Int64((ratio * 1e6 / unit).rounded() * unit))
  }
}
