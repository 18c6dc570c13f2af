import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

struct InviteNodes: Command {
  static let configuration = CommandConfiguration(
    commandName: "invite",
    abstract: "Print the command that adds a machine to the cluster",
    discussion: """
      Examples:
        reeve nodes invite                      Invite one machine
        reeve nodes invite --count 20 --for 1d  Invite 20 machines

      Run the printed command on the new machine. It contains a secret that expires. `reeve token list` \
      shows open invitations, and `reeve token revoke` ends one.
      """
  )

  @Option(
    name: .customLong("for"),
    help: ArgumentHelp("Time until the invitation expires (default: 1h)", valueName: "time"),
    transform: TaskOptions.span
  )
  var lifetime: TimeSpan?

  @Option(help: ArgumentHelp("Number of machines that can join with it", valueName: "n"))
  var count: UInt32 = 1

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    guard count > 0 else {
      throw Refusal(.invalid, field: "count", "invalid number of machines 0", hint: "use 1 or more")
    }
    let request = Reeve_Api_V1_CreateInvitationRequest.with {
      $0.machineCount = Int32(clamping: count)
      if let lifetime { $0.lifetime = Google_Protobuf_Duration(lifetime) }
    }
    let response = try await connection.change(fields: ["lifetime": "for"]) {
      try await $0.cluster.createInvitation(request, options: $0.options)
    }
    let invitation = try Invitation(parsing: response.invitation)
    output.report(
      TokenRow(response.token).fields + [Field("invitation", .text(invitation.text))],
      line: "reeve agent --join \(invitation.text.shellWord)"
    )
    if !output.json { warnIfLocal(invitation.addresses) }
    return ExitStatus.done
  }
}
