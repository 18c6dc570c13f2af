import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct DrainNodes: Command {
  static let configuration = CommandConfiguration(
    commandName: "drain",
    abstract: "Stop placing tasks on nodes, now or in a maintenance window",
    discussion: """
      Examples:
        reeve nodes drain node-1                 Let running tasks finish
        reeve nodes drain node-1 --deadline 10m  Requeue them after ten minutes
        reeve nodes drain --all --at 22:00 --for 4h --reason "new kernel"

      Tasks with a checkpoint are saved, and continue on another node at once. Other tasks can finish. \
      After --deadline, they are stopped and requeued, which doesn't count as a retry.

      `reeve nodes` shows the node as draining, and then as drained, until you run `reeve nodes resume`.

      Before a window, tasks still start if their time limit ends in time. Remaining tasks are stopped and \
      requeued just before it. Afterwards, the nodes resume by themselves.
      """
  )

  @OptionGroup var selection: NodeSelection

  @Option(
    help: ArgumentHelp(
      "Stop and requeue tasks that still run after this time, such as 10m",
      valueName: "time"
    ),
    transform: TaskOptions.span
  )
  var deadline: TimeSpan?

  @Option(
    help: ArgumentHelp("Start of a window, such as 22:00, 2026-12-24T18:30 or now+2h", valueName: "time"),
    // Running tasks need time for their grace period.
    transform: { try TaskOptions.begin($0.lowercased() == "now" ? "now+10s" : $0) }
  )
  var at: WallTime?

  @Option(
    name: .customLong("for"),
    help: ArgumentHelp("Length of the window, such as 4h", valueName: "time"),
    transform: TaskOptions.span
  )
  var duration: TimeSpan?

  @Option(help: ArgumentHelp("Reason, which all users can see", valueName: "text"))
  var reason: String?

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    try selection.check()
    guard (at == nil) == (duration == nil), at == nil || deadline == nil else {
      throw UsageError(
        "a window needs both --at and --for, and can't have --deadline",
        hint: "plan it as in `reeve nodes drain NODE --at now+10m --for 4h`"
      )
    }
    let request = Reeve_Api_V1_DrainNodesRequest.with {
      $0.nodes = selection.nodes.unpacked
      $0.racks = selection.racks.unpacked
      $0.all = selection.all
      $0.reason = reason ?? ""
      if let deadline { $0.deadline = Google_Protobuf_Duration(deadline) }
      if let at { $0.startTime = Google_Protobuf_Timestamp(at) }
      if let duration { $0.duration = Google_Protobuf_Duration(duration) }
    }
    let fields = [
      "deadline": "within", "start_time": "--at", "racks": "--rack", "duration": "--for",
      "reason": "--reason",
    ]
    let response = try await connection.change(fields: fields) {
      try await $0.nodes.drainNodes(request, options: $0.options)
    }
    output.report(
      [Field("nodes", .strings(response.nodes)), Field("running", .integer(response.runningTaskCount))],
      line: line(response.nodes, running: Int(response.runningTaskCount))
    )
    return ExitStatus.done
  }

  private func line(_ nodeNames: [String], running: Int) -> String {
    let names =
      nodeNames.count <= 3 ? nodeNames.joined(separator: ", ") : Amounts.count(nodeNames.count, "node")
    if let at, let duration {
      return "planned maintenance of \(names): \(Quantity.text(duration)) from \(Timestamp.text(at))"
    }
    guard running > 0 else { return "drained \(names): no tasks running" }
    return "draining \(names): \(Amounts.count(running, "task")) running"
      + (deadline.map { ", will be stopped in \(Quantity.text($0))" } ?? "")
  }
}
