import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct ResumeNodes: Command {
  static let configuration = CommandConfiguration(
    commandName: "resume",
    abstract: "Let drained nodes get tasks again",
    discussion: """
      Examples:
        reeve nodes resume node-1                  End its drain or its current window
        reeve nodes resume --all --cancel-windows  Call off all maintenance
      """
  )

  @OptionGroup var selection: NodeSelection

  @Flag(help: "Cancel current and planned windows, and leave other drains")
  var cancelWindows = false

  @Option(
    help: ArgumentHelp("Cancel only the windows that include this time", valueName: "time"),
    transform: TaskOptions.begin
  )
  var at: WallTime?

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    try selection.check()
    guard cancelWindows || at == nil else {
      throw UsageError(
        "--at needs --cancel-windows",
        hint: "plan a window with `reeve nodes drain --at --for`"
      )
    }
    let request = Reeve_Api_V1_ResumeNodesRequest.with {
      $0.nodes = selection.nodes.unpacked
      $0.racks = selection.racks.unpacked
      $0.all = selection.all
      $0.cancelWindows = cancelWindows
      if let at { $0.windowTime = Google_Protobuf_Timestamp(at) }
    }
    let response = try await connection.change(fields: ["window_time": "--at", "racks": "--rack"]) {
      try await $0.nodes.resumeNodes(request, options: $0.options)
    }
    let count = Int(response.resumedCount)
    output.report(
      [Field("nodes", .strings(response.nodes)), Field("resumed", .integer(count))],
      line: "\(cancelWindows ? "cancelled windows of" : "resumed") \(Amounts.count(count, "node"))"
    )
    return ExitStatus.done
  }
}
