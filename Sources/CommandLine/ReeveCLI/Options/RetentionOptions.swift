import ArgumentParser
import ReeveMaster
import ReeveModel

/// Options for the files and records of finished jobs, and for backups.
struct RetentionOptions: ParsableArguments {
  @Option(
    name: .customLong("keep-finished"),
    help: ArgumentHelp("Time to keep output and files of ended jobs (default: 30d)", valueName: "time"),
    transform: { try Quantity.duration($0, field: "") }
  )
  var keptFor: TimeSpan?

  @Option(
    help: ArgumentHelp("Time to keep ended jobs in the archive (default: 400d)", valueName: "time"),
    transform: { try Quantity.duration($0, field: "") }
  )
  var keepHistory: TimeSpan?

  @Option(help: ArgumentHelp("Daily backups to keep in the data directory (default: 3)", valueName: "n"))
  var keepBackups: Int?

  @Option(help: ArgumentHelp("Ended jobs to keep in memory (default: 10000)", valueName: "n"))
  var archiveAfter: Int?

  func validate() throws {
    for case (let option, let time?) in [("--keep-finished", keptFor), ("--keep-history", keepHistory)]
    where !Limits.fileRetention.contains(time) {
      let longest = Quantity.text(Limits.fileRetention.upperBound)
      throw UsageError.outOfRange(option, Quantity.text(time), use: "1s to \(longest), such as 30d")
    }
    if time > historyTime {
      throw UsageError.outOfRange(
        "--keep-history",
        Quantity.text(historyTime),
        use: "at least the time of --keep-finished"
      )
    }
    if let keepBackups, !(0...1_000).contains(keepBackups) {
      throw UsageError.outOfRange("--keep-backups", keepBackups, use: "1 to 1000, or 0 for none")
    }
    if let archiveAfter, !(0...1_000_000).contains(archiveAfter) {
      throw UsageError.outOfRange("--archive-after", archiveAfter, use: "0 to 1000000")
    }
  }

  // Files can't be read without their job, so each default yields to the other option.
  var time: TimeSpan { keptFor ?? min(Limits.defaultFileRetention, historyTime) }
  var historyTime: TimeSpan { keepHistory ?? max(MasterOptions.defaultKeepHistory, keptFor ?? .zero) }

  /// The options for another process of this program.
  var arguments: [String] {
    let times = ["--keep-finished", Quantity.text(time), "--keep-history", Quantity.text(historyTime)]
    let backups = keepBackups.map { ["--keep-backups", "\($0)"] } ?? []
    return times + backups + (archiveAfter.map { ["--archive-after", "\($0)"] } ?? [])
  }
}
