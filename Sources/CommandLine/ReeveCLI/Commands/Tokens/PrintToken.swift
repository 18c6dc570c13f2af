import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

struct PrintToken: Command {
  static let configuration = CommandConfiguration(
    commandName: "print",
    abstract: "Print your own token, for curl and other programs",
    discussion: """
      Example:
        reeve token print --header | curl -H @- http://127.0.0.1:7080/v1/jobs

      The token has your rights, so keep it secret. On the master's machine, it expires after an hour \
      or, for the cluster's owner, after two days.
      """
  )

  @Flag(help: "Print the whole HTTP header")
  var header = false

  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    guard let token = try await connection.cluster().credentials.userToken() else {
      throw Refusal(.denied, "you have no token", hint: "log in with `reeve login FILE`")
    }
    StandardOutput.write((header ? "Authorization: Bearer " : "") + token + "\n")
    StandardOutput.flush()
    return ExitStatus.done
  }
}
