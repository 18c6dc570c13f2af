import ArgumentParser
import Foundation
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

struct ReportProgress: Command {
  static let configuration = CommandConfiguration(
    commandName: "progress",
    abstract: "Report the progress of this task to `reeve show`",
    discussion: """
      Example:
        reeve task progress 40% 'reading input'
      """
  )

  @Argument(help: "Progress from 0 to 1, or as 40%") var fraction: String
  @Argument(help: "A message of one line") var message: String = ""

  func validate() throws { _ = try progress() }

  private func progress() throws(Refusal) -> TaskProgress {
    let isPercentage = fraction.hasSuffix("%")
    let number = Double(isPercentage ? fraction.dropLast() : fraction[...]) ?? .nan
    return try TaskProgress(fraction: isPercentage ? number / 100 : number, message: message)
  }

  @OptionGroup var connection: ConnectTimeoutOption

  @concurrent func perform() async throws -> Int32 {
    let agent = try connection.connectToAgent()
    try agent.reportProgress(try progress())
    return ExitStatus.done
  }
}
