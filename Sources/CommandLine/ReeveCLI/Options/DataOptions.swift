import ArgumentParser
import ReeveAgent
import ReeveModel

/// Options for an agent's data, apart from the files that its tasks write.
struct DataOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp("Offer a directory's files to tasks, as NAME:PATH (repeatable)", valueName: "name=dir")
  )
  var share: [String] = []

  @Option(
    help: ArgumentHelp(
      "Space for copies of files from other nodes (default: 10GiB)",
      valueName: "size"
    ),
    transform: { try Quantity.bytes($0, field: "") }
  )
  var cache: Int64?

  func validate() throws { _ = try shares() }

  func shares() throws -> [AgentOptions.SharedDirectoryOption] {
    try share.map { text in
      guard let equals = text.firstIndex(of: "="), equals != text.startIndex else {
        throw UsageError(
          "invalid value \(text.quoted) for --share",
          hint: "write NAME=DIR, such as genomes=/data/genomes"
        )
      }
      let set = String(text[..<equals])
      do throws(Refusal) {
        try DataName.validate(set: set, field: "--share")
        // The files of a job have its ID as their set.
        try JobID(set).validateChoice()
      } catch {
        throw UsageError(error.message, hint: error.hint, field: "--share")
      }
      return AgentOptions.SharedDirectoryOption(
        set: set,
        directory: String(text[text.index(after: equals)...])
      )
    }
  }

  static let defaultCache: Int64 = 10 << 30
}
