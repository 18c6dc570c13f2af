import ArgumentParser
import ReeveModel

/// Options for the offers to frameworks.
struct OfferOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp("Longest wait for a framework's answer (default: 5s)", valueName: "time"),
    transform: { try Quantity.duration($0, field: "") }
  )
  var maxAnswerTime = Limits.defaultAnswerTimeMax

  func validate() throws {
    guard Limits.answerTime.contains(maxAnswerTime) else {
      throw UsageError.outOfRange(
        "--max-answer-time",
        Quantity.text(maxAnswerTime),
        use: "1s to 20s, such as 5s"
      )
    }
  }

  /// The options for another process of this program.
  var arguments: [String] { ["--max-answer-time", Quantity.text(maxAnswerTime)] }
}
