import ReeveAPI
import ReeveClient
import ReeveConsole
import ReeveJobFile
import ReeveModel
import ReeveOutput
import SwiftProtobuf

/// Shows the usage of running jobs. Steps have no lines, so the line of the script includes them.
///
/// As in Slurm, a job that doesn't run causes a message, but no failure.
enum Sstat: SlurmCommand {
  enum Option: String, GetoptOption {
    case format = "format|fields|o=", helpFormat = "helpformat|e", jobs = "jobs|j=", noHeader = "noheader|n"
    case parsable = "parsable|p", parsable2 = "parsable2|P"
    // These change nothing without steps, and with sizes in KiB.
    case allSteps = "allsteps|a|noconvert|verbose|v"
  }

  private typealias Value = @Sendable (SlurmJob, Reeve_Api_V1_Task, SlurmStyle) -> String

  static let usage = "[OPTIONS] --jobs=JOB[,JOB...]"

  /// Reeve measures a job as a whole, so the least, the mean and the most are equal.
  private static let values: [(names: String, value: Value)] = [
    ("JobID", { job, _, _ in "\(job.number).batch" }),
    ("MaxRSS", { $2.size($1.usage.peakMemoryBytes, in: "K") }),
    ("AveRSS", { $2.size($1.details.liveUsage.memoryBytes.last ?? 0, in: "K") }),
    ("MinCPU AveCPU", { $2.duration($1.usage.cpuTime.span.microseconds) }),
    ("NTasks", { _, _, _ in "1" }),
    ("MaxDiskRead AveDiskRead", { _, task, _ in String(task.usage.readBytes) }),
    ("MaxDiskWrite AveDiskWrite", { _, task, _ in String(task.usage.writeBytes) }),
    ("Nodelist", { job, _, _ in HostList.compress(job.nodes) }),
    ("MaxRSSNode MinCPUNode MaxDiskReadNode MaxDiskWriteNode", { _, task, _ in task.node }),
    ("MaxRSSTask MinCPUTask MaxDiskReadTask MaxDiskWriteTask", { _, _, _ in "0" }),
    (
      "TRESUsageInAve TRESUsageInMax TRESUsageInMin TRESUsageInTot",
      {
        "cpu=\($2.duration($1.usage.cpuTime.span.microseconds)),mem=\($2.size($1.usage.peakMemoryBytes, in: "K"))"
      }
    ),
    (unmeasured, { _, _, _ in "" }),
  ]
  private static let unmeasured = """
    MaxVMSize MaxVMSizeNode MaxVMSizeTask AveVMSize MaxPages MaxPagesNode MaxPagesTask AvePages AveCPUFreq ReqCPUFreq \
    ReqCPUFreqMin ReqCPUFreqMax ReqCPUFreqGov ConsumedEnergy ConsumedEnergyRaw Pids TRESUsageInMaxNode TRESUsageInMaxTask \
    TRESUsageInMinNode TRESUsageInMinTask TRESUsageOutAve TRESUsageOutMax TRESUsageOutMaxNode TRESUsageOutMaxTask \
    TRESUsageOutMin TRESUsageOutMinNode TRESUsageOutMinTask TRESUsageOutTot
    """
  private static let fields = values.flatMap { names, value in
    names.split(separator: " ").map { (name: String($0), value: value) }
  }
  /// The first columns of Slurm, so that scripts find them by their position.
  private static let usualFormat = """
    JobID MaxVMSize MaxVMSizeNode MaxVMSizeTask AveVMSize MaxRSS MaxRSSNode MaxRSSTask AveRSS MaxPages MaxPagesNode \
    MaxPagesTask AvePages MinCPU MinCPUNode MinCPUTask AveCPU NTasks AveCPUFreq ReqCPUFreqMin ReqCPUFreqMax ReqCPUFreqGov \
    ConsumedEnergy MaxDiskRead MaxDiskReadNode MaxDiskReadTask AveDiskRead MaxDiskWrite MaxDiskWriteNode MaxDiskWriteTask \
    AveDiskWrite
    """

  static func run(_ arguments: GetoptArguments<Option>, on cluster: SlurmCluster) async throws -> Int32 {
    guard !arguments.has(.helpFormat) else {
      for name in fields.map(\.name).sorted() { StandardOutput.line(name) }
      return 0
    }
    let lists = arguments.entries.filter { $0.option == .jobs }.map(\.value) + arguments.operands
    guard !lists.isEmpty else { throw SlurmError("You didn't give me any jobs to stat.") }
    let ids = try SlurmJobID.all(in: lists) { SlurmError("Bad job/step specified: \($0)") }
    let table = try table(for: arguments)
    let style = try SlurmStyle(.sacct)
    let client = try await cluster.client()
    let jobs = try await SlurmSelection(ids: ids).jobs(in: client)
    if !arguments.has(.noHeader) { table.writeHeader() }
    for id in ids {
      let running = jobs.filter {
        $0.matches(id) && $0.state != .pending && [nil, "batch"].contains(id.step)
      }
      if running.isEmpty { SlurmError("No steps running for job \(id.text)").report() }
      for job in running {
        let task = try await client.task(job.firstTaskID, in: job.record.jobID)
        table.writeLine { $0.field(job, task, style) }
      }
    }
    return 0
  }

  private static func table(for arguments: GetoptArguments<Option>) throws -> SlurmTable<Value> {
    var names = arguments.list(.format).nonEmpty ?? [usualFormat]
    if names.hasField("all") { names = fields.map(\.name) }
    let last = arguments.has(.parsable2) ? "" : arguments.has(.parsable) ? "|" : nil
    return try SlurmTable(fields: names, separators: last.map { ("|", $0) }) { name in
      let match = try fields.field(abbreviated: name) { $0.name }
      return .init(
        field: match.value,
        title: match.name,
        width: match.name == "JobID" ? -12 : max(10, match.name.count)
      )
    }
  }
}
