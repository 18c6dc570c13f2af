import ArgumentParser
import ReeveClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveReplication

struct RepairStore: Command {
  static let configuration = CommandConfiguration(
    commandName: "repair",
    abstract: "Continue with the intact part of a damaged journal",
    discussion: """
      Example:
        reeve store repair --data /var/lib/reeve

      Stop all masters first. Agents and their tasks can keep running. The command lists the lost \
      changes, and keeps a copy of the old files in DIR/replaced.

      All changes from the damage on are lost. New jobs skip at least a million numbers, so that none \
      gets the number of a lost job. All tokens of users and all invitations end. With etcd, a master \
      repairs its journal by itself.
      """
  )

  @Option(help: DataDirectory.help)
  var data: String?

  @Flag(name: .shortAndLong, help: "Don't ask for confirmation") var yes = false
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    do { try repair() } catch let error as JournalError { throw Refusal(error) }
    return ExitStatus.done
  }

  private func repair() throws {
    let repair = try StoreRepair(of: StoreLayout(wholePath(data ?? ClusterAddress.dataDirectory())))
    let fields = [
      Field("repaired", .flag(repair.isNeeded)), Field("position", .integer(Int(clamping: repair.position))),
    ]
    guard repair.isNeeded else {
      return output.report(fields, line: "nothing was changed, because a master can start with this journal")
    }
    if !output.json {
      for line in repair.loss.lines { StandardOutput.line("lost: \(line)") }
      StandardOutput.flush()
    }
    Store.reportEnd(ofLogins: repair.logins)
    if !yes {
      try Store.confirm("the cluster will lose any changes after position \(repair.position) of its journal")
    }
    let copy = try repair.run()
    output.report(
      fields + [Field("lost", .object(repair.loss.fields)), Field("files", .text(copy))],
      line: "the cluster continues from position \(repair.position) of its journal, old files are in \(copy)"
    )
  }
}

extension StoreRepair.Loss {
  fileprivate var lines: [String] {
    let counts = [
      (results, "result", " of tasks"),
      (accessChanges, "change", " of logins, secrets or joined nodes; removed nodes are valid again"),
      (unreadableEntries, "unreadable position", " of the journal, possibly with further jobs and commands"),
    ]
    var lines = jobs.map { "job \($0.id) of \($0.user.quoted) with \(Amounts.count($0.tasks, "task"))" }
    lines += commands.map { "command `\($0.command)` of \($0.user.quoted)" }
    for (count, noun, rest) in counts where count > 0 { lines.append(Amounts.count(count, noun) + rest) }
    if hasTokenReplacement {
      lines.append("a replacement of the token; repeat `reeve token replace`, and set all secrets again")
    }
    return lines
  }

  fileprivate var fields: [Field] {
    let jobs: [Value] = jobs.map {
      .object([
        Field("id", .text($0.id.text)), Field("user", .text($0.user)), Field("tasks", .integer($0.tasks)),
      ])
    }
    let commands: [Value] = commands.map {
      .object([Field("command", .text($0.command)), Field("user", .text($0.user))])
    }
    return [
      Field("jobs", .list(jobs)), Field("commands", .list(commands)), Field("results", .integer(results)),
      Field("tokenReplacement", .flag(hasTokenReplacement)),
      Field("accessChanges", .integer(accessChanges)),
      Field("unreadablePositions", .integer(unreadableEntries)),
    ]
  }
}
