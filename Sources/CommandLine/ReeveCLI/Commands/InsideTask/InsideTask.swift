import ArgumentParser
import Foundation
import ReeveCommandClient
import ReeveModel
import ReeveOutput

struct InsideTask: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "task",
    abstract: "Report progress or publish files from inside a task",
    discussion: """
      Examples:
        reeve task progress 40% 'reading input'  Report progress
        reeve task output rows=1042              Pass a value to later tasks
      """,
    subcommands: [
      ReportProgress.self, SetOutputs.self, PublishFiles.self, SaveCheckpoint.self, AwaitWarning.self,
      ResizeItself.self,
    ]
  )
}

extension ConnectTimeoutOption {
  /// Connects to the agent of the task that this process belongs to.
  func connectToAgent() throws -> TaskSocketClient {
    try TaskSocketClient(ProcessInfo.processInfo.environment, outagePolicy: try outagePolicy)
  }
}
