import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Release: Command {
  static let configuration = CommandConfiguration(
    commandName: "release",
    abstract: "Let held tasks start",
    discussion: """
      Example:
        reeve release nightly  Let all held tasks of this job start
      """
  )

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    try await selection.execute(.release, output, nothing: "nothing to release: no selected task is held") {
      "released \($0)"
    }
  }
}
