import ArgumentParser
import Glibc
import ReeveModel
import ReeveOutput

struct Store: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "store",
    abstract: "Back up, restore, check, repair or replace the journal of a cluster",
    discussion: """
      Example:
        reeve store save reeve.backup --data /var/lib/reeve
      """,
    subcommands: [
      SaveStore.self, RestoreStore.self, CheckStore.self, RepairStore.self, ResetStore.self, AcceptLoss.self,
    ]
  )

  /// Announces that tokens of users and invitations end.
  static func reportEnd(ofLogins count: Int) {
    guard count > 0 else { return }
    StandardError.notice(
      "\(Amounts.count(count, "login")) will end, because a later revocation may be lost",
      hint: "create new ones with `reeve token create` and `reeve nodes invite`"
    )
  }

  /// Asks on the terminal whether the user accepts a loss.
  static func confirm(_ consequence: String) throws {
    guard isatty(STDIN_FILENO) == 1 else { throw UsageError(consequence, hint: "confirm this with --yes") }
    StandardError.write("reeve: \(consequence)\nType yes to continue: ")
    guard readLine() == "yes" else { throw UsageError("nothing was changed") }
  }
}
